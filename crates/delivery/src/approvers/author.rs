//! Compares an author's name with an approver's. Ambiguous names match, which at worst withholds an approval.

/// The forms of one person's name.
pub(super) struct Name {
    /// The email address, in lowercase and without a `+tag`.
    pub(super) address: Option<String>,
    /// The part of the address before the `@`.
    user: Option<String>,
    /// The display name, and the account name on a Git host.
    handles: Vec<String>,
}

impl Name {
    /// Parses `Name <address>`, an address, or an account name.
    pub(super) fn new(written: &str) -> Self {
        let written = written.trim().to_lowercase();
        let (display, address) = match written.split_once('<') {
            Some((display, rest)) => (display, rest.trim_end_matches('>').trim()),
            None if written.trim_start_matches('@').contains('@') => ("", written.as_str()),
            None => (written.as_str(), ""),
        };
        let mut name = Self { address: None, user: None, handles: vec![letters(display)] };
        match address.trim_start_matches("mailto:").rsplit_once('@') {
            // GitHub writes `ID+account@users.noreply...`, and GitLab `ID-account@users.noreply...`.
            Some((user, host)) if host.starts_with("users.noreply.") => {
                let numbered = user.split_once(['+', '-']);
                let numbered = numbered.filter(|(id, _)| id.parse::<u64>().is_ok());
                name.handles.push(letters(numbered.map_or(user, |(_, account)| account)));
            }
            Some((user, host)) => {
                let user = user.split('+').next().unwrap_or(user);
                (name.address, name.user) = (Some(format!("{user}@{host}")), Some(letters(user)));
            }
            None => name.handles.push(letters(address)),
        }
        name.handles.retain(|handle| !handle.is_empty());
        name
    }

    /// Returns whether both can name the same person. The same user at two domains is two people.
    pub(super) fn is(&self, other: &Self) -> bool {
        let is_called = |one: &Self, other: &Self| {
            one.handles
                .iter()
                .any(|it| other.handles.contains(it) || other.user.as_ref() == Some(it))
        };
        (self.address.is_some() && self.address == other.address)
            || is_called(self, other)
            || is_called(other, self)
    }
}

/// Removes separators, so that `Ann Lee` equals `ann.lee`.
fn letters(text: &str) -> String {
    text.chars().filter(|character| character.is_alphanumeric()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_author_is_recognised_in_the_forms_that_git_and_ci_systems_write() {
        let approver = Name::new("ann.lee@example.com");
        for author in [
            "Ann.Lee@Example.COM",
            " A. Lee <ann.lee@example.com>\n",
            "ann.lee+vault@example.com",
            "Ann Lee <private@example.org>",
            "ann-lee",
            "@annlee",
            "12345+ann-lee@users.noreply.github.com",
            "12345-annlee@users.noreply.gitlab.com",
        ] {
            assert!(Name::new(author).is(&approver), "{author}");
        }
        for other in ["ann.lee@example.org", "Ann <ann@example.com>", "lee", "", "<>"] {
            assert!(!Name::new(other).is(&approver), "{other}");
        }
    }
}

//! OpenSSH pattern lists; see ssh_config(5), section PATTERNS.

/// A text matches when one of the patterns does, and none of those that begin with `!`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Patterns {
    wanted: Vec<String>,
    excluded: Vec<String>,
}

impl Patterns {
    /// Parses a comma-separated list. Empty patterns match nothing and are dropped.
    pub(super) fn new(list: &str) -> Self {
        let given = || list.split(',').filter(|it| !it.is_empty());
        Self {
            wanted: given().filter(|it| !it.starts_with('!')).map(str::to_owned).collect(),
            excluded: given().filter_map(|it| it.strip_prefix('!')).map(str::to_owned).collect(),
        }
    }

    /// Returns whether the list matches the text, case-sensitively.
    pub(super) fn match_text(&self, text: &str) -> bool {
        let any = |patterns: &[String]| patterns.iter().any(|it| matches(it, text));
        any(&self.wanted) && !any(&self.excluded)
    }

    /// Returns the literal patterns that are not excluded.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        let texts = self.wanted.iter().filter(|it| !it.contains(['*', '?']));
        texts.map(String::as_str).filter(|it| self.match_text(it))
    }
}

/// Whether the whole of `text` matches: `?` is one character, `*` any number of them.
///
/// On a mismatch only the last `*` consumes another character, because backtracking to an earlier one cannot help. The
/// running time is therefore the product of both lengths, not exponential in the number of stars.
fn matches(pattern: &str, text: &str) -> bool {
    let (mut pattern, mut text) = (pattern.chars(), text.chars());
    let mut last_star = None;
    loop {
        let (mut next_pattern, mut next_text) = (pattern.clone(), text.clone());
        match (next_pattern.next(), next_text.next()) {
            (Some('*'), _) => {
                last_star = Some((next_pattern.clone(), text.clone()));
                pattern = next_pattern;
                continue;
            }
            (Some(wanted), Some(found)) if wanted == '?' || wanted == found => {
                (pattern, text) = (next_pattern, next_text);
                continue;
            }
            (None, None) => return true,
            _ => {}
        }
        let Some((after_star, taken)) = &mut last_star else { return false };
        if taken.next().is_none() {
            return false;
        }
        (pattern, text) = (after_star.clone(), taken.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_matches_as_in_openssh() {
        let cases = [
            ("ann@example.com", "ann@example.com", true),
            ("ann@example.com", "ann@example.co", false),
            ("ann@example.com", "Ann@example.com", false),
            ("bob@example.com,ann@*", "ann@example.com", true),
            ("*@example.com,!bob@*", "ann@example.com", true),
            ("*@example.com,!bob@*", "bob@example.com", false),
            ("!bob@*", "ann@example.com", false),
            ("a?n", "ann", true),
            ("a?n", "an", false),
            ("*a*b", "xaxbxb", true),
            ("*a*b", "xaxbxbx", false),
            ("é*", "ém", true),
            ("?", "é", true),
            ("*", "", true),
            (",", "", false),
        ];
        for (patterns, text, expected) in cases {
            assert_eq!(Patterns::new(patterns).match_text(text), expected, "{patterns} {text}");
        }
    }

    #[test]
    fn only_texts_that_are_matched_are_named() {
        let patterns = Patterns::new("*@b,ann@a,bob@a,!bob*");
        assert_eq!(patterns.texts().collect::<Vec<_>>(), ["ann@a"]);
    }

    #[test]
    fn many_stars_take_no_longer() {
        let patterns = Patterns::new(&"*a".repeat(300));
        assert!(!patterns.match_text(&("a".repeat(1_000) + "b")));
    }
}

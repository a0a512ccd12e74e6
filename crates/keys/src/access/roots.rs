//! Finds root tokens.

use std::time::Duration;

use vaultyard_model::port::server::CallError;
use vaultyard_vault::Authorised;

/// An upper bound on the time to create a token, which takes several writes. The lease is written last.
pub const BEING_MADE: Duration = Duration::from_secs(5);

/// Returns the accessors of all tokens with the `root` policy. This looks up every token in the cluster, so use it
/// rarely. Tokens that expire in the meantime are skipped.
///
/// The server revokes a token that is looked up before its lease is stored. If other clients can log in, pass
/// `BEING_MADE` as the delay between the list and the lookups.
///
/// # Errors
/// [`CallError`] if the request fails or the server rejects it.
pub async fn root_accessors(
    authorised: Authorised<'_>,
    being_made: Duration,
) -> Result<Vec<String>, CallError> {
    let all = authorised.accessors().await?;
    tokio::time::sleep(being_made).await;
    roots_of(authorised, all).await
}

/// Returns those of `accessors` that belong to tokens with the `root` policy.
///
/// # Errors
/// [`CallError`] if the request fails or the server rejects it.
pub async fn living_roots(
    authorised: Authorised<'_>,
    mut accessors: Vec<String>,
) -> Result<Vec<String>, CallError> {
    accessors.push(authorised.look_up_self().await?.accessor);
    roots_of(authorised, accessors).await
}

/// Filters `accessors`, which must include that of the calling token.
async fn roots_of(
    authorised: Authorised<'_>,
    accessors: Vec<String>,
) -> Result<Vec<String>, CallError> {
    let mut found = Vec::new();
    for accessor in accessors {
        let token = authorised.look_up_accessor(&accessor).await;
        found.push((accessor, token.map(|token| token.map(|token| token.is_root()))));
    }
    roots_among(found)
}

/// The result of a lookup: whether the token is a root token, or `None` if it does not exist.
type TokenLookup = Result<Option<bool>, CallError>;

/// Selects the root tokens. A server killed while creating or revoking a token can leave an orphaned accessor, whose
/// lookup returns 403. A 403 is therefore ignored if any other lookup succeeded, such as that of the calling token.
fn roots_among(found: Vec<(String, TokenLookup)>) -> Result<Vec<String>, CallError> {
    let allowed = found.iter().any(|(_, token)| matches!(token, Ok(Some(_))));
    let mut roots = Vec::new();
    for (accessor, token) in found {
        match token {
            Ok(Some(true)) => roots.push(accessor),
            Ok(_) => {}
            Err(CallError::Refused { status: 403, .. }) if allowed => {}
            Err(error) => return Err(error),
        }
    }
    Ok(roots)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(all: &[(&str, TokenLookup)]) -> Vec<(String, TokenLookup)> {
        all.iter().map(|(accessor, token)| ((*accessor).to_owned(), token.clone())).collect()
    }

    #[test]
    fn a_dangling_accessor_hides_no_root_token_and_missing_permissions_are_an_error() {
        let refused = Err(CallError::Refused { status: 403, errors: vec!["denied".to_owned()] });
        let own = ("own", Ok(Some(false)));
        let all = [own.clone(), ("half", refused.clone()), ("root", Ok(Some(true)))];
        assert_eq!(roots_among(found(&all)), Ok(vec!["root".to_owned()]));
        let all = [("half", refused.clone()), own.clone(), ("ended", Ok(None))];
        assert_eq!(roots_among(found(&all)), Ok(Vec::new()));
        assert!(roots_among(found(&[("half", refused.clone()), ("ended", Ok(None))])).is_err());
        let silent = Err(CallError::NoAnswer("nothing".to_owned()));
        assert!(roots_among(found(&[own, ("other", silent)])).is_err());
    }
}

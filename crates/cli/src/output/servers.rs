//! Validation of server names.

/// Refuses a name that is not in `known`.
use vaultyard_runtime::failure::{Failure, Kind};

pub(crate) fn refuse_unknown(known: &[&str], name: Option<&str>) -> Result<(), Failure> {
    match name.filter(|name| !known.contains(name)) {
        None => Ok(()),
        Some(unknown) => {
            Err(Failure::text(Kind::BadInput, format!("there is no server {unknown:?}"))
                .hint(format!("the servers are {}", known.join(", "))))
        }
    }
}

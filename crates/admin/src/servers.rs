//! Validation of server names.

use vaultyard_runtime::failure::{Failure, Kind};

/// Refuses a name that is not in `known`.
pub fn refuse_unknown_server(known: &[&str], name: Option<&str>) -> Result<(), Failure> {
    let Some(unknown) = name.filter(|name| !known.contains(name)) else { return Ok(()) };
    Err(Failure::text(Kind::BadInput, format!("there is no server {unknown:?}"))
        .hint(format!("the servers are {}", known.join(", "))))
}

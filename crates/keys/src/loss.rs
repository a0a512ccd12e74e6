//! Detects that a cluster has lost its data and needs a snapshot restore. Performs no I/O.

use vaultyard_model::observed::State;

use crate::initialise::reason::{HANGS_JOINING, KEYS_REFUSED};

/// Returns whether no quorum can have this cluster's data. `servers` holds each server's state and its unsealer's
/// messages. A server that hangs while joining may also have foreign data without ever reporting it.
pub fn is_lost<'a>(servers: impl IntoIterator<Item = (Option<State>, &'a [String])>) -> bool {
    let (mut all, mut empty, mut foreign, mut is_failing) = (0, 0, 0, false);
    for (state, said) in servers {
        let says = |what| said.iter().any(|it| it.contains(what));
        all += 1;
        match state {
            Some(State::Uninitialised) => empty += 1,
            Some(State::Sealed) if says(KEYS_REFUSED) => foreign += 1,
            Some(State::Sealed) if says(HANGS_JOINING) => {}
            // A standby that has received foreign data may stay unsealed, and fail every request.
            None if says("answered 500") => is_failing = true,
            _ => return false,
        }
    }
    foreign + if is_failing { 0 } else { empty } > all / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_is_lost_when_no_quorum_can_have_any() {
        let lost = |servers: &[(Option<State>, &str)]| {
            let said: Vec<_> = servers.iter().map(|(_, said)| [(*said).to_owned()]).collect();
            is_lost(servers.iter().zip(&said).map(|((state, _), said)| (*state, &said[..])))
        };
        let refuses = (Some(State::Sealed), "the server refuses the stored keys (it says)");
        let hangs = (Some(State::Sealed), "it is stuck while joining (nothing)");
        let (empty, sealed) = ((Some(State::Uninitialised), ""), (Some(State::Sealed), ""));
        assert!(lost(&[refuses, refuses, hangs]) && lost(&[empty, empty, refuses]));
        assert!(lost(&[refuses]) && lost(&[empty]));
        assert!(!lost(&[refuses, hangs, hangs]), "two may only be slow");
        let fails = (None, "it is running but answered 500: ");
        assert!(lost(&[refuses, refuses, fails]) && !lost(&[empty, empty, fails]));
        for other in [sealed, (Some(State::Standby), ""), (Some(State::Active), ""), (None, "")] {
            assert!(!lost(&[refuses, refuses, other]), "{other:?}");
        }
    }
}

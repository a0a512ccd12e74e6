//! Decides how an unsealer handles a requested operation. See [`vaultyard_api::operation`].
//!
//! An operation runs at most once. An unsealer claims it, the cluster controller records the claim, and only the
//! process that made the claim continues. If that process dies, its successor reports the operation as failed.

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_api::operation::{Operation, Phase, Progress, WAITED_FOR, Work, asked, written};

/// An unsealer's next step for a request.
#[derive(Debug, PartialEq, Eq)]
pub enum Next {
    /// There is nothing to do, or another unsealer is responsible.
    Nothing,
    /// Report this progress and wait until it is recorded.
    Publish(Progress),
    /// Run the operation.
    Do(Operation),
}

/// Returns the next step for the unsealer of `server`. `mine` selects its work, and `reported` is its last report.
pub fn next(
    object: &Value,
    now: Timestamp,
    server: &str,
    mine: impl FnOnce(&Work) -> bool,
    reported: Option<&Progress>,
) -> Next {
    let Some(operation) = asked(object) else { return Next::Nothing };
    let progress = |phase, message| Progress {
        asked: operation.asked,
        phase,
        server: server.to_owned(),
        message,
        result: None,
    };
    let reported = reported.filter(|reported| reported.asked == operation.asked);
    let late = now.duration_since(operation.asked) > WAITED_FOR;
    match written(object) {
        Some(written) if written.asked > operation.asked => Next::Nothing,
        Some(written) if written.asked == operation.asked => {
            let failed = |why: &str| Next::Publish(progress(Phase::Failed, Some(why.to_owned())));
            let (running, ours) = (written.phase == Phase::Running, written.server == server);
            match reported.map(|reported| reported.phase) {
                Some(Phase::Running) if running && ours && late => {
                    failed("the request has expired: no command is waiting for it")
                }
                Some(Phase::Running) if running && ours => Next::Do(operation),
                // The process that claimed it has exited, or has lost its state.
                None if running && (ours || late && mine(&operation.work)) => failed(
                    "the unsealer that was running the operation exited: check the cluster's status, then run the command again",
                ),
                _ => Next::Nothing,
            }
        }
        // One at a time.
        Some(written) if written.is_under_way(now) => Next::Nothing,
        _ if late => Next::Nothing,
        _ if reported.is_none() && mine(&operation.work) => {
            Next::Publish(progress(Phase::Running, None))
        }
        _ => Next::Nothing,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_api::operation::{ASKED, status};

    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn next(
        object: &Value,
        server: &str,
        mine: impl FnOnce(&Work) -> bool,
        reported: Option<&Progress>,
    ) -> Next {
        super::next(object, at(7), server, mine, reported)
    }

    fn asks(second: i64) -> Value {
        let operation = Operation { asked: at(second), work: Work::TakeSnapshot };
        let text = serde_json::to_string(&operation).unwrap();
        json!({"metadata": {"annotations": {ASKED: text}}})
    }

    fn progress(second: i64, phase: Phase, server: &str) -> Progress {
        let server = server.to_owned();
        Progress { asked: at(second), phase, server, message: None, result: None }
    }

    fn with(mut object: Value, written: &Progress) -> Value {
        object["status"] = status(written);
        object
    }

    #[test]
    fn the_responsible_server_starts_an_operation_after_recording_it() {
        let object = asks(5);
        assert_eq!(next(&object, "vault-1", |_| false, None), Next::Nothing);
        let running = progress(5, Phase::Running, "vault-1");
        assert_eq!(next(&object, "vault-1", |_| true, None), Next::Publish(running.clone()));
        // It is reported but not recorded yet.
        assert_eq!(next(&object, "vault-1", |_| true, Some(&running)), Next::Nothing);
        let object = with(object, &running);
        let done = next(&object, "vault-1", |_| true, Some(&running));
        assert_eq!(done, Next::Do(asked(&object).unwrap()));
        // Another unsealer that also claimed it does not run it.
        let other = progress(5, Phase::Running, "vault-2");
        assert_eq!(next(&object, "vault-2", |_| true, Some(&other)), Next::Nothing);
    }

    #[test]
    fn an_abandoned_operation_fails_and_a_finished_one_stays_finished() {
        let object = with(asks(5), &progress(5, Phase::Running, "vault-1"));
        let late = at(6) + WAITED_FOR;
        for (server, now) in [("vault-1", at(7)), ("vault-1", late), ("vault-2", late)] {
            let next = super::next(&object, now, server, |_| true, None);
            assert!(
                matches!(next, Next::Publish(reported) if reported.phase == Phase::Failed),
                "{server}"
            );
        }
        // It may still be running.
        assert_eq!(next(&object, "vault-2", |_| true, None), Next::Nothing);
        for phase in [Phase::Failed, Phase::Succeeded] {
            let object = with(asks(5), &progress(5, phase, "vault-1"));
            assert_eq!(next(&object, "vault-1", |_| true, None), Next::Nothing);
            // An earlier request that reappears is ignored too.
            let object = with(asks(4), &progress(5, phase, "vault-1"));
            assert_eq!(next(&object, "vault-1", |_| true, None), Next::Nothing);
        }
        let later = with(asks(6), &progress(5, Phase::Succeeded, "vault-1"));
        let before = progress(5, Phase::Succeeded, "vault-1");
        assert!(matches!(next(&later, "vault-1", |_| true, Some(&before)), Next::Publish(_)));
    }

    #[test]
    fn an_expired_request_is_not_executed() {
        let late = at(6) + WAITED_FOR;
        assert_eq!(super::next(&asks(5), late, "vault-1", |_| true, None), Next::Nothing);
        let running = progress(5, Phase::Running, "vault-1");
        let object = with(asks(5), &running);
        let next = super::next(&object, late, "vault-1", |_| true, Some(&running));
        assert!(matches!(next, Next::Publish(reported) if reported.phase == Phase::Failed));
    }

    #[test]
    fn operations_run_one_at_a_time() {
        let object = with(asks(900), &progress(800, Phase::Running, "vault-1"));
        let at_once = super::next(&object, at(901), "vault-2", |_| true, None);
        assert_eq!(at_once, Next::Nothing);
        let over = at(801) + WAITED_FOR;
        let next = super::next(&object, over, "vault-2", |_| true, None);
        assert!(
            matches!(next, Next::Publish(reported) if reported.phase == Phase::Running),
            "it never ends"
        );
    }
}

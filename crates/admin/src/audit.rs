//! Reads the audit logs of all servers as one, on both targets.

use std::path::Path;
use std::time::Duration;

use futures_util::future::join_all;
use vaultyard_audit::{AuditEntry, AuditLog, LogPage, LogPosition};
use vaultyard_runtime::audit::page;
use vaultyard_runtime::failure::{Failure, Kind, failed};

use crate::kubernetes::connect::ClusterHandle;
use crate::kubernetes::exec;
use crate::{Result, refuse_unknown_server};

/// The poll interval for files.
const LOCAL_INTERVAL: Duration = Duration::from_millis(200);
/// The poll interval for pods. Each poll starts a process there.
const POD_INTERVAL: Duration = Duration::from_secs(2);
/// The timeout for one page from a pod, whose node may be unreachable.
const POD_TIMEOUT: Duration = Duration::from_secs(30);

/// The location of one server's log.
enum LogSource {
    File(AuditLog),
    Pod(Box<ClusterHandle>),
}

/// One server's log, and how far it was read.
struct ServerLog {
    server: String,
    source: LogSource,
    position: Option<LogPosition>,
    /// Whether the last read failed.
    is_failing: bool,
}

/// The audit logs of a cluster's servers.
pub struct MergedAudit {
    logs: Vec<ServerLog>,
    /// The number of entries that the first call returns.
    tail: usize,
    has_begun: bool,
    /// The suggested delay between calls of [`Self::read`].
    pub interval: Duration,
}

/// The result of one read of all servers.
#[derive(Default)]
pub struct AuditUpdate {
    /// The new entries in order of time, each a JSON object with the additional field `server`.
    pub entries: Vec<String>,
    /// The errors of servers that have just become unreadable, and gaps.
    pub problems: Vec<Failure>,
}

impl MergedAudit {
    /// Selects one or all servers of a local cluster, which need not be running.
    ///
    /// # Errors
    /// Fails if there is no such cluster or server.
    pub fn local(state: Option<&Path>, server: Option<&str>, tail: usize) -> Result<Self> {
        let known = vaultyard_daemon::state::known(state)?;
        let logs = known.layout.servers.iter().map(|place| {
            let log = AuditLog(known.state.paths().server(&place.name).audit());
            (place.name.to_string(), LogSource::File(log))
        });
        Self::new(logs.collect(), server, tail, LOCAL_INTERVAL)
    }

    /// Selects one or all servers of a cluster on Kubernetes.
    ///
    /// # Errors
    /// Fails if there is no such cluster or server.
    pub async fn kubernetes(
        cluster: ClusterHandle,
        server: Option<&str>,
        tail: usize,
    ) -> Result<Self> {
        let servers = cluster.written_status().await?.servers.into_iter();
        let logs = servers.map(|it| (it.name, LogSource::Pod(Box::new(cluster.clone()))));
        Self::new(logs.collect(), server, tail, POD_INTERVAL)
    }

    fn new(
        all: Vec<(String, LogSource)>,
        only: Option<&str>,
        tail: usize,
        interval: Duration,
    ) -> Result<Self> {
        let names: Vec<_> = all.iter().map(|(server, _)| server.as_str()).collect();
        refuse_unknown_server(&names, only)?;
        let chosen = all.into_iter().filter(|(server, _)| only.is_none_or(|only| only == server));
        let logs = chosen.map(|(server, source)| ServerLog {
            server,
            source,
            position: None,
            is_failing: false,
        });
        Ok(Self { logs: logs.collect(), tail, has_begun: false, interval })
    }

    /// Returns the entries since the previous call; at first, the most recent ones.
    pub async fn read(&mut self) -> AuditUpdate {
        let (mut update, mut all) = (AuditUpdate::default(), Vec::new());
        let (tail, has_begun) = (self.tail, std::mem::replace(&mut self.has_begun, true));
        let reads = self.logs.iter_mut().map(|log| async move {
            // A log that was empty has only new entries.
            let tail = if has_begun && !log.is_failing { usize::MAX } else { tail };
            (log.read(tail).await, log.server.as_str())
        });
        for ((entries, problem), server) in join_all(reads).await {
            update.problems.extend(problem);
            // An entry without a time stays after its predecessor.
            let mut time = None;
            for entry in entries {
                time = entry.time.or(time);
                all.push((time, entry.with_server(server)));
            }
        }
        all.sort_by_key(|(time, _)| *time);
        let older = if has_begun { 0 } else { all.len().saturating_sub(tail) };
        update.entries = all.into_iter().skip(older).map(|(_, text)| text).collect();
        update
    }
}

impl ServerLog {
    /// Reads to the end, from its position or else from the last `tail` entries.
    async fn read(&mut self, tail: usize) -> (Vec<AuditEntry>, Option<Failure>) {
        let (mut entries, mut problem) = (Vec::new(), None);
        loop {
            let page = match self.page(tail).await {
                Ok(page) => page,
                Err(failure) => {
                    let was_failing = std::mem::replace(&mut self.is_failing, true);
                    return (entries, (!was_failing).then_some(failure));
                }
            };
            if page.gap {
                let what =
                    format!("entries of {} were deleted before they could be read", self.server);
                problem = Some(Failure::text(Kind::Failed, what));
            }
            (self.position, self.is_failing) = (page.end, false);
            entries.extend(page.entries);
            if page.remaining_bytes == 0 {
                return (entries, problem);
            }
        }
    }

    async fn page(&self, tail: usize) -> Result<LogPage> {
        let cluster = match &self.source {
            LogSource::File(log) => return page(log, self.position, tail),
            LogSource::Pod(cluster) => cluster,
        };
        let (server, tail) = (self.server.as_str(), format!("--tail={tail}"));
        let from = self.position.map(|position| format!("--from={position}"));
        let words: Vec<_> = ["audit", tail.as_str()].into_iter().chain(from.as_deref()).collect();
        let cannot = |why| {
            Failure::text(Kind::Failed, format!("cannot read the audit log of {server}: {why}"))
        };
        let output = exec::run(&cluster.api, (&cluster.names, server), &words, None);
        match tokio::time::timeout(POD_TIMEOUT, output).await {
            Ok(Ok(output)) => serde_json::from_slice(output.expose()).map_err(failed),
            Ok(Err(failure)) => Err(failure),
            Err(_) => Err(cannot("its pod does not respond")),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[tokio::test]
    async fn the_servers_entries_are_merged_by_time_and_an_unreadable_log_is_reported_once() {
        let folder = tempfile::tempdir().unwrap();
        let entry = |second: u8| format!("\"time\":\"2027-01-01T00:00:0{second}Z\"}}");
        let write = |server: &str, seconds: &[u8]| {
            let file =
                std::fs::File::options().create(true).append(true).open(folder.path().join(server));
            let lines: String = seconds.iter().map(|it| format!("{{{}\n", entry(*it))).collect();
            file.unwrap().write_all(lines.as_bytes()).unwrap();
        };
        let shown = |server: &str, second| format!("{{\"server\":\"{server}\",{}", entry(second));
        write("a", &[1, 4]);
        write("b", &[2, 3]);
        std::fs::create_dir(folder.path().join("d")).unwrap();
        let log =
            |name: &str| (name.to_owned(), LogSource::File(AuditLog(folder.path().join(name))));
        let mut merged =
            MergedAudit::new(["a", "b", "c", "d"].map(log).into(), None, 2, Duration::ZERO)
                .unwrap();
        let first = merged.read().await;
        assert_eq!((first.entries, first.problems.len()), (vec![shown("b", 3), shown("a", 4)], 1));
        write("a", &[6]);
        write("c", &[5, 7, 8]);
        let second = merged.read().await;
        let expected = vec![shown("c", 5), shown("a", 6), shown("c", 7), shown("c", 8)];
        assert_eq!((second.entries, second.problems.len()), (expected, 0));
    }
}

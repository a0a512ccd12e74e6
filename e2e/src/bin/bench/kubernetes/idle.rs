//! Counts the API requests of an idle cluster in the API server's audit log.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Seek, SeekFrom};
use std::path::PathBuf;
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::kubernetes::Kube;

use crate::Effort;
use crate::report::{Report, Row};

pub(crate) fn run(effort: Effort) -> Report {
    let cluster = Kube::new();
    let _ = cluster.wait_until_ready();
    // Let standbys and proxies settle, and the initial lists of the watches complete.
    std::thread::sleep(Duration::from_secs(effort.choose(60, 5)));
    let mut log = File::open(log()).unwrap();
    log.seek(SeekFrom::End(0)).unwrap();
    let lasts = Duration::from_secs(effort.choose(600, 20));
    std::thread::sleep(lasts);
    let events = BufReader::new(log).lines().map_while(Result::ok);
    let events = events.filter_map(|line| serde_json::from_str::<Value>(&line).ok());
    let counted = counted(events, &[cluster.name(), &cluster.operations()]);

    let minutes = lasts.as_secs_f64() / 60.0;
    let accounts = [
        (cluster.operations(), "cluster-controller", "cluster controller"),
        (cluster.operations(), "certificates-controller", "certificates controller"),
        (cluster.name().to_owned(), "", "unsealer"),
    ];
    let mut notes = Vec::new();
    let mut rows = Vec::new();
    for (namespace, account, words) in accounts {
        let name = [cluster.name(), account].join("-");
        let account = format!("{namespace}:{}", name.trim_end_matches('-'));
        // Use the busiest pod, because most others are standbys.
        let pods = counted.get(&account).into_iter().flat_map(BTreeMap::values);
        let busiest = pods.max_by_key(|asked| asked.values().sum::<u32>());
        let asked = busiest.cloned().unwrap_or_default();
        let all: u32 = asked.values().sum();
        let per_minute = f64::from(all) / minutes;
        let ours = format!("{all}, {per_minute:.2} per minute");
        let row = Row::new(words, ours, String::new());
        rows.push(row.goal("<= 1 per minute", per_minute <= 1.0));
        let list: Vec<String> =
            asked.iter().map(|(what, times)| format!("{times} x {what}")).collect();
        notes.push(format!("{words}: {}.", list.join(", ")));
    }
    notes.insert(
        0,
        format!(
            "Counts the requests of these ServiceAccounts in the API server's audit log over {:.0} minutes, for the \
             busiest pod of each. Lease requests are not logged. A watch counts once, when it starts.",
            minutes
        ),
    );
    Report { against: "others", rows, notes }
}

/// Returns the path of the audit log, which is next to the kubeconfig's directory.
pub(super) fn log() -> PathBuf {
    let kubeconfig = PathBuf::from(std::env::var_os("KUBECONFIG").unwrap());
    kubeconfig.parent().unwrap().with_file_name("audit.log")
}

/// Request counts.
type Asked = BTreeMap<String, u32>;

/// Counts the requests of each ServiceAccount in these namespaces, by pod.
fn counted(
    events: impl Iterator<Item = Value>,
    namespaces: &[&str],
) -> BTreeMap<String, BTreeMap<String, Asked>> {
    let mut counted: BTreeMap<String, BTreeMap<String, Asked>> = BTreeMap::new();
    for event in events {
        let verb = event["verb"].as_str().unwrap_or_default();
        // A watch is logged twice: when it starts and when it completes.
        let stage = if verb == "watch" { "ResponseStarted" } else { "ResponseComplete" };
        let user = event["user"]["username"].as_str().unwrap_or_default();
        let Some(account) = user.strip_prefix("system:serviceaccount:") else { continue };
        let within = account.split_once(':').is_some_and(|(it, _)| namespaces.contains(&it));
        if event["stage"] != stage || !within {
            continue;
        }
        let object = &event["objectRef"];
        let resource = object["resource"].as_str().unwrap_or("something else");
        let what = match object["subresource"].as_str() {
            Some(part) => format!("{verb} {resource}/{part}"),
            None => format!("{verb} {resource}"),
        };
        let pod = event["user"]["extra"]["authentication.kubernetes.io/pod-name"][0].as_str();
        let pod = pod.unwrap_or_default().to_owned();
        let asked = counted.entry(account.to_owned()).or_default().entry(pod).or_default();
        *asked.entry(what).or_default() += 1;
    }
    counted
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn requests_of_these_accounts_are_counted_once_each() {
        let pod = "authentication.kubernetes.io/pod-name";
        let event = |user: &str, verb: &str, stage: &str| {
            json!({
                "stage": stage,
                "verb": verb,
                "user": {
                    "username": format!("system:serviceaccount:{user}"),
                    "extra": {pod: ["x-0"]},
                },
                "objectRef": {"resource": "pods"},
            })
        };
        let events = [
            event("a:x", "watch", "ResponseStarted"),
            event("a:x", "watch", "ResponseComplete"),
            event("a:x", "get", "ResponseComplete"),
            event("a:x", "get", "ResponseComplete"),
            event("b:x", "get", "ResponseComplete"),
        ];
        let counted = counted(events.into_iter(), &["a"]);
        assert_eq!(counted.len(), 1);
        let asked = &counted["a:x"]["x-0"];
        assert_eq!((asked["watch pods"], asked["get pods"]), (1, 2));
    }
}

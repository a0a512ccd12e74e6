//! Explains from API objects why a pod is not ready, and what state its containers are in. Pure.

use std::fmt;

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_model::observed::{LastEnd, ProcessSeen};

use crate::error::Refused;

mod container;
mod scheduling;

use container::crash;
pub use scheduling::NoRoom;

/// Why a pod is not ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Waits {
    /// It could not be created.
    NotCreated {
        /// The API server's message.
        message: String,
        /// The check that refused it.
        refused: Refused,
    },
    /// It is terminating.
    Deleted,
    /// The node evicted it or was shut down.
    Evicted {
        /// The node's reason for terminating the pod.
        message: String,
    },
    /// It is unschedulable, for these reasons.
    NoNode(Vec<NoRoom>),
    /// An image cannot be pulled.
    Image {
        /// The image reference.
        image: String,
        /// The message of the registry or the node.
        message: String,
    },
    /// A required Secret or ConfigMap does not exist.
    Missing {
        /// `Secret` or `ConfigMap`.
        kind: &'static str,
        /// The name of the missing object.
        name: String,
    },
    /// A volume cannot be mounted.
    Volume {
        /// The node's message.
        message: String,
    },
    /// A container cannot be started.
    NotStarted {
        /// The container name.
        container: String,
        /// The node's message.
        message: String,
    },
    /// A container is in a crash loop.
    Crashes {
        /// The container name.
        container: String,
        /// How it last exited.
        end: String,
        /// The restart count.
        restarts: u64,
    },
    /// The node is starting it.
    Starting,
    /// A container is running but not ready.
    NotReady {
        /// The container name.
        container: String,
    },
}

impl fmt::Display for Waits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotCreated { message, refused } => {
                write!(f, "cannot be created: {message}; {refused}")
            }
            Self::Deleted => f.write_str("is being deleted"),
            Self::Evicted { message } => write!(f, "was terminated by its node: {message}"),
            Self::NoNode(reasons) => {
                let claim = |reason: &NoRoom| matches!(reason, NoRoom::Claim { .. });
                let do_this = match reasons.iter().all(claim) {
                    true => "check the StorageClass of its claim",
                    false => "free up capacity on a node, or add one",
                };
                let reasons: Vec<_> = reasons.iter().map(NoRoom::to_string).collect();
                write!(f, "cannot be scheduled ({}); {do_this}", reasons.join("; "))
            }
            Self::Image { image, message } => {
                write!(
                    f,
                    "cannot pull the image {image}: {message}; check that the registry has it and \
                     that the nodes may pull it"
                )
            }
            Self::Missing { kind, name } => write!(f, "is waiting for the {kind} {name}"),
            Self::Volume { message } => write!(f, "is waiting for its volume: {message}"),
            Self::NotStarted { container, message } => {
                write!(f, "cannot start its container {container}: {message}")
            }
            Self::Crashes { container, end, restarts } => {
                write!(f, "is failing: its container {container} {end}, after {restarts} restarts")
            }
            Self::Starting => f.write_str("is starting"),
            Self::NotReady { container } => {
                write!(f, "is running, but its container {container} is not ready yet")
            }
        }
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// Returns the container statuses in startup order.
fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    let statuses = |list| items(&pod["status"][list]).iter();
    statuses("initContainerStatuses").chain(statuses("containerStatuses"))
}

fn condition<'a>(pod: &'a Value, name: &str) -> Option<&'a Value> {
    items(&pod["status"]["conditions"]).iter().find(|condition| condition["type"] == name)
}

/// Returns whether a pod is ready and not being deleted.
pub fn is_ready(pod: &Value) -> bool {
    pod["metadata"]["deletionTimestamp"].is_null()
        && condition(pod, "Ready").is_some_and(|ready| ready["status"] == "True")
}

/// Returns why the pod is not ready, or `None` if it is. The optional `events` about the pod and its volume claims add
/// detail.
pub fn waits(pod: &Value, events: &[Value]) -> Option<Waits> {
    if pod["metadata"]["deletionTimestamp"].is_string() {
        return Some(Waits::Deleted);
    }
    if pod["status"]["phase"] == "Failed" {
        let said = [&pod["status"]["message"], &pod["status"]["reason"]];
        let message = said.into_iter().find_map(Value::as_str).unwrap_or("it has failed");
        return Some(Waits::Evicted { message: message.to_owned() });
    }
    if let Some(scheduled) = condition(pod, "PodScheduled").filter(|it| it["status"] == "False") {
        let reasons = scheduling::reasons(&text(&scheduled["message"]), events);
        return Some(Waits::NoNode(reasons));
    }
    if let Some(held) = containers(pod).find_map(container_waits) {
        return Some(held);
    }
    if condition(pod, "Ready").is_some_and(|ready| ready["status"] == "True") {
        return None;
    }
    let running = |it: &&Value| it["state"]["running"].is_object() && it["ready"] == false;
    let preparing = containers(pod).any(|it| it["state"]["waiting"].is_object());
    if let Some(mounting) = last_event(pod, events, &["FailedMount", "FailedAttachVolume"])
        && (preparing || containers(pod).next().is_none())
    {
        return Some(mounting_waits(&mounting));
    }
    match containers(pod).find(running) {
        Some(container) if !preparing => {
            Some(Waits::NotReady { container: text(&container["name"]) })
        }
        _ => Some(Waits::Starting),
    }
}

/// Returns why this pod was not created, from the events about its StatefulSet.
pub fn not_created(pod: &str, events: &[Value]) -> Option<Waits> {
    let quoted = [format!("\"{pod}\" is"), format!("Pod {pod} ")];
    refused(events, |event| {
        let message = event["message"].as_str().unwrap_or_default();
        quoted.iter().any(|name| message.contains(name))
    })
}

/// Returns why a Deployment has no pod, from the events about its ReplicaSets.
pub fn none_created(deployment: &str, events: &[Value]) -> Option<Waits> {
    let own = format!("{deployment}-");
    refused(events, |event| {
        let object = &event["involvedObject"];
        let name = object["name"].as_str().unwrap_or_default();
        object["kind"] == "ReplicaSet" && name.starts_with(&own)
    })
}

fn refused(events: &[Value], about: impl Fn(&Value) -> bool) -> Option<Waits> {
    let refused = events.iter().filter(|event| event["reason"] == "FailedCreate" && about(event));
    let whole = text(&refused.max_by_key(|event| when(event))?["message"]);
    let said = whole.split_once(" error: ").or_else(|| whole.split_once("Error creating: "));
    let message = said.map_or(whole.as_str(), |(_, said)| said).to_owned();
    let refused = Refused::from_message(&message);
    Some(Waits::NotCreated { message, refused })
}

/// Returns the state of one of the pod's containers. PIDs are not known here, so a running one is `Elsewhere`.
pub fn process(pod: &Value, container: &str) -> ProcessSeen {
    let status = containers(pod).find(|it| it["name"] == container);
    container::process(status, pod["metadata"]["deletionTimestamp"].is_string())
}

/// Returns the last exit of one of this pod's containers.
pub fn last_end(pod: &Value, container: &str) -> Option<LastEnd> {
    let status = containers(pod).find(|it| it["name"] == container)?;
    container::last_end(status)
}

/// Returns why one of the pod's containers has failed or cannot start. One that is still being created has not failed.
pub fn failure(pod: &Value, container: &str, now: Timestamp) -> Option<Waits> {
    let status = containers(pod).find(|it| it["name"] == container)?;
    if pod["metadata"]["deletionTimestamp"].is_string() {
        return None;
    }
    // A crash loop passes through the states `running` and `terminated` as well as `CrashLoopBackOff`.
    let is_crashing =
        status["state"]["terminated"].is_object() || container::has_just_restarted(status, now);
    if is_crashing { Some(crashes(status)) } else { container_waits(status) }
}

fn crashes(status: &Value) -> Waits {
    let restarts = status["restartCount"].as_u64().unwrap_or_default();
    Waits::Crashes { container: text(&status["name"]), end: crash(status), restarts }
}

/// Returns what prevents this container from running, if anything.
fn container_waits(status: &Value) -> Option<Waits> {
    let waiting = &status["state"]["waiting"];
    let container = text(&status["name"]);
    let message = text(&waiting["message"]);
    match waiting["reason"].as_str().unwrap_or_default() {
        "ErrImagePull" | "ImagePullBackOff" | "InvalidImageName" | "ErrImageNeverPull" => {
            Some(Waits::Image { image: text(&status["image"]), message })
        }
        "CreateContainerConfigError" => {
            Some(missing(&message).unwrap_or(Waits::NotStarted { container, message }))
        }
        "CreateContainerError" | "RunContainerError" => {
            Some(Waits::NotStarted { container, message })
        }
        // Kubelet stops a container whose hook failed. The container's last output is shorter than kubelet's message.
        "CrashLoopBackOff" | "PostStartHookError" => Some(crashes(status)),
        _ => None,
    }
}

fn mounting_waits(message: &str) -> Waits {
    missing(message).unwrap_or_else(|| Waits::Volume { message: message.to_owned() })
}

/// Parses `secret "a" not found` anywhere in the message.
fn missing(message: &str) -> Option<Waits> {
    let named = |before: &str| {
        let (_, rest) = message.split_once(before)?;
        let (name, rest) = rest.split_once('"')?;
        rest.starts_with(" not found").then(|| name.to_owned())
    };
    let secret = named("secret \"").map(|name| Waits::Missing { kind: "Secret", name });
    secret.or_else(|| named("configmap \"").map(|name| Waits::Missing { kind: "ConfigMap", name }))
}

/// Returns the message of the pod's latest event with one of these reasons.
fn last_event(pod: &Value, events: &[Value], reasons: &[&str]) -> Option<String> {
    let uid = &pod["metadata"]["uid"];
    let about = |event: &&Value| {
        event["involvedObject"]["uid"] == *uid
            && reasons.iter().any(|reason| event["reason"] == *reason)
    };
    let last = events.iter().filter(about).max_by_key(|event| when(event))?;
    Some(text(&last["message"]))
}

/// Returns when an event last occurred. The field depends on the component that recorded it.
fn when(event: &Value) -> Option<Timestamp> {
    let fields =
        [&event["series"]["lastObservedTime"], &event["lastTimestamp"], &event["eventTime"]];
    fields.into_iter().find_map(|field| field.as_str()?.parse().ok())
}

#[cfg(test)]
mod tests;

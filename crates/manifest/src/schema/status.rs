//! The CRD's schema for the status of a `VaultCluster` (`vaultyard_api::object::ClusterStatus`).
//!
//! The schema only documents. Older and newer versions of Vaultyard write the status too, so every field is optional
//! and nullable, every object preserves unknown fields, and there are no enums or formats. No list or map type is set:
//! maps stay granular and lists atomic, as they are without a schema, so field ownership is unaffected.

use serde_json::{Value as Json, json};

/// The name and schema of a field.
type Property = (&'static str, Json);

/// Returns the schema of `status`.
#[rustfmt::skip]
pub(super) fn schema() -> Json {
    let mut status = object([
        text("name", "The cluster's name."),
        text("target", "The target that the cluster runs on. Always `kubernetes`."),
        text("phase", "The cluster's phase: Pending, Initialising, Ready, Degraded, Upgrading or Failed."),
        text("reason", "Why the cluster is not Ready, or a summary of its state."),
        text("address", "The URL that clients connect to."),
        list("servers", "The servers, by ordinal.", server()),
        list("controllers", "The control loops and their health.", controller()),
        list("conditions", "The latest observations of the cluster's state.", condition()),
        integer("observedGeneration", "The `metadata.generation` that this status describes."),
        field("frozen", "Set while a rollout is frozen. It continues when the spec changes or a user resumes it.", object([
            text("why", "Why the rollout is frozen."),
            text("resumed", "The value of the annotation vaultyard.dev/rollout-resumed when the rollout froze."),
        ])),
        integer("standing", "The current number of servers. It differs from `spec.servers.replicas` during scaling."),
        text("coming", "The name of the server that is joining the cluster."),
        field("leaving", "The server that is being removed from the cluster.", object([
            text("server", "The server's name."),
            integer("generation", "The generation that removed the server. The removal applies to no other generation."),
        ])),
        field("versionChange", "The current or most recent change of the servers' version.", version_change()),
        text("snapshotAsked", "The pending request for a snapshot before a version change: its time, optionally followed by a snapshot to reuse."),
        field("operation", "The progress of the last one-off operation, such as a snapshot, restore or rekey.", operation()),
        list("snapshots", "The newest snapshots, oldest first.", snapshot()),
        list("names", "The records at the DNS provider. Absent until the zone has been read once.", record()),
    ]);
    status["description"] = "The observed state of the cluster. Written by Vaultyard's controllers.".into();
    status
}

#[rustfmt::skip]
fn server() -> Json {
    object([
        text("name", "The server's name, which is also the name of its pod."),
        text("zone", "The server's zone, if known."),
        text("address", "The URL of the server's API."),
        text("version", "The version that the server reports."),
        boolean("initialized", "Whether the server is initialised."),
        boolean("sealed", "Whether the server is sealed."),
        text("role", "The server's role: leader, standby or none."),
        boolean("voter", "Whether the server is a Raft voter."),
        integer("appliedIndex", "The highest Raft index that the server has applied. It can be two minutes old."),
        integer("lastIndex", "The highest index in the server's Raft log. It can be two minutes old while there is a leader."),
        boolean("damaged", "Whether the server cannot start because its storage is damaged."),
        boolean("available", "Whether the server counts towards quorum or, for the leader, whether reads through it succeed."),
        field("certificate", "The TLS certificate that the server presents.", object([
            text("serial", "The serial number, in hexadecimal."),
            text("notAfter", "The expiry time."),
        ])),
        text("image", "The server's container image."),
        field("lastEnd", "The last unplanned termination of the server process.", object([
            text("at", "When the process terminated."),
            text("reason", "Why the process terminated."),
        ])),
        field("storage", "How much the server stores. It can be two minutes old.", object([
            integer("sizeBytes", "The disk space of its Raft databases."),
            integer("reclaimableBytes", "The part of that size that holds no data."),
            integer("leases", "The cluster's leases, including those of tokens. Only the leader reports them."),
            integer("tokens", "The cluster's service tokens, counted every ten minutes. Only the leader reports them."),
        ])),
        list("why", "The server's health issues. Empty if it is healthy.", schema_for_type("string")),
    ])
}

fn controller() -> Json {
    object([
        text("name", "The name of the control loop."),
        boolean("ready", "Whether its last reconciliation succeeded."),
        text("lastSuccess", "The time of its last success. It can be two minutes old."),
        text("lastError", "Its last error, if that is more recent than its last success."),
    ])
}

#[rustfmt::skip]
fn condition() -> Json {
    object([
        text("type", "The condition type, such as Ready or RolledOut."),
        text("status", "Whether the condition holds: True or False."),
        text("reason", "A machine-readable reason, in CamelCase."),
        text("message", "A human-readable explanation."),
        field("remedy", "What an operator can do, if that is one known action.", object([
            text("action", "The machine-readable name of the action."),
            text("text", "A human-readable instruction."),
            text("command", "The command, without the options that select the cluster."),
        ])),
        text("lastTransitionTime", "When the condition's status last changed."),
    ])
}

#[rustfmt::skip]
fn version_change() -> Json {
    object([
        list("from", "The previous versions.", schema_for_type("string")),
        text("towards", "The target version."),
        text("snapshot", "The snapshot taken before the change, as SERVER/NAME."),
        boolean("withoutSnapshot", "True if the user chose to skip the snapshot."),
        text("taken", "When the snapshot was taken or skipped."),
        boolean("led", "Whether a server of the target version may have been the leader. If so, a rollback requires the snapshot."),
    ])
}

#[rustfmt::skip]
fn operation() -> Json {
    object([
        text("asked", "The time of the request, which also identifies it."),
        text("phase", "The operation's phase: Running, Failed or Succeeded."),
        text("server", "The server whose unsealer runs the operation."),
        text("message", "The error, if the operation failed."),
        field("result", "The result. Its fields depend on the operation.", object([])),
    ])
}

fn snapshot() -> Json {
    object([
        text("name", "The snapshot's name."),
        integer("bytes", "The size in bytes."),
        text("fault", "The error, if the snapshot's header cannot be read."),
        text("taken", "When the snapshot was taken."),
        text("server", "The server that the snapshot was taken from."),
        text("version", "That server's version."),
        boolean("scheduled", "Whether the snapshot was taken on a schedule, not on request."),
        text("proven", "The time of the last successful restore test."),
        text("bucket", "The bucket that stores the snapshot. Absent if it is on a volume."),
    ])
}

#[rustfmt::skip]
fn record() -> Json {
    object([
        text("name", "The DNS name."),
        integer("ttl", "The TTL in seconds."),
        text("type", "The record type, such as A or CNAME."),
        text("value", "The record's value."),
        field("published", "The state of the record in the provider's zone.", object([
            text("owner", "The owner, according to the ownership record."),
            list("servers", "The answer of each authoritative name server.", object([
                text("server", "The name server."),
                list("values", "The values that the name server returned.", schema_for_type("string")),
                text("error", "The error, if the query failed."),
            ])),
            text("error", "Why the record is not in the desired state."),
        ])),
    ])
}

fn schema_for_type(kind: &str) -> Json {
    json!({"type": kind, "nullable": true})
}

fn object<const N: usize>(properties: [Property; N]) -> Json {
    let mut schema = schema_for_type("object");
    schema["x-kubernetes-preserve-unknown-fields"] = true.into();
    if N > 0 {
        schema["properties"] = super::entries(properties).into();
    }
    schema
}

fn field(name: &'static str, description: &str, mut schema: Json) -> Property {
    schema["description"] = description.into();
    (name, schema)
}

fn list(name: &'static str, description: &str, items: Json) -> Property {
    let mut schema = schema_for_type("array");
    schema["items"] = items;
    field(name, description, schema)
}

fn text(name: &'static str, description: &str) -> Property {
    field(name, description, schema_for_type("string"))
}

fn integer(name: &'static str, description: &str) -> Property {
    field(name, description, schema_for_type("integer"))
}

fn boolean(name: &'static str, description: &str) -> Property {
    field(name, description, schema_for_type("boolean"))
}

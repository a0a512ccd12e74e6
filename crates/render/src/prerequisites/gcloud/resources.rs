//! The commands that create resources.

use serde_json::{Value, json};
use vaultyard_model::cluster::Bucket;

use crate::prerequisites::list::Prerequisites;
use crate::prerequisites::resource::{
    Api, Expiry, Key, KeyRing, NEWER_VERSIONS, NONCURRENT_DAYS, Project, ROTATION_DAYS, Reach,
    Repository, Resource, SOFT_DELETE_DAYS,
};

/// Returns one command per project.
pub(super) fn apis(all: &Prerequisites) -> String {
    let apis = Vec::from_iter(&all.apis);
    let command = |apis: &[&Api]| {
        let names: Vec<_> =
            apis.iter().map(|it| format!("{}.googleapis.com", it.service)).collect();
        let project = project(&apis[0].project);
        format!("gcloud services enable --project={project} \\\n  {}\n", names.join(" "))
    };
    apis.chunk_by(|one, other| one.project == other.project).map(command).collect()
}

pub(super) fn project(project: &Project) -> &str {
    match project {
        Project::Gke => "\"$PROJECT\"",
        Project::Named(name) => name,
    }
}

/// Returns the arguments that identify a key.
pub(super) fn key(Key { ring, name }: &Key) -> String {
    let KeyRing { project, location, name: ring } = ring;
    format!("{name} --project={project} --location={location} --keyring={ring}")
}

/// Returns the arguments that identify a repository.
pub(super) fn repository(Repository { project, location, name }: &Repository) -> String {
    format!("{name} --project={project} --location={location}")
}

pub(super) fn commands(all: &Prerequisites, resource: &Resource) -> String {
    match resource {
        Resource::Address(name, reach) => {
            // The HTTP and HTTPS forwarding rules can share an internal address only with this purpose.
            let internal = " --subnet=\"$SUBNET\" --purpose=SHARED_LOADBALANCER_VIP";
            let options = if *reach == Reach::Internal { internal } else { "" };
            create("compute addresses", &placed(name.as_str(), *reach), options)
        }
        Resource::SslPolicy(name, reach) => {
            let options = " --profile=MODERN --min-tls-version=1.2";
            create("compute ssl-policies", &placed(name.as_str(), *reach), options)
        }
        Resource::Bucket(name) => bucket(all, name),
        Resource::KeyRing(KeyRing { project, location, name }) => {
            create("kms keyrings", &format!("{name} --project={project} --location={location}"), "")
        }
        Resource::Key(it) => {
            let key = key(it);
            // Setting the schedule on every run would postpone the rotation each time.
            format!(
                "{}period=$(gcloud kms keys describe {key} --format='value(rotationPeriod)')\n\
                 [ -n \"$period\" ] ||\n  gcloud kms keys update {key} \\\n    \
                 --rotation-period={ROTATION_DAYS}d --next-rotation-time=+P{ROTATION_DAYS}D\n",
                create("kms keys", &key, " --purpose=encryption")
            )
        }
        Resource::Repository(it) => {
            create("artifacts repositories", &repository(it), " --repository-format=docker")
        }
    }
}

/// Returns a command that creates a resource unless `describe` finds it.
fn create(group: &str, resource: &str, options: &str) -> String {
    format!(
        "gcloud {group} describe {resource} >/dev/null 2>&1 ||\n  \
         gcloud {group} create {resource}{options}\n"
    )
}

fn placed(name: &str, reach: Reach) -> String {
    let scope = if reach == Reach::Global { "--global" } else { "--region=\"$REGION\"" };
    format!("{name} --project=\"$PROJECT\" {scope}")
}

fn bucket(all: &Prerequisites, name: &Bucket) -> String {
    let options =
        " --location=\"$REGION\" --uniform-bucket-level-access --public-access-prevention";
    let create = create("storage buckets", &format!("gs://{name} --project=\"$PROJECT\""), options);
    let update = format!(
        "gcloud storage buckets update gs://{name} --soft-delete-duration={SOFT_DELETE_DAYS}d"
    );
    match all.versioning_of(name).map(|it| Vec::from_iter(it.rules.iter().map(lifecycle_rule))) {
        None => format!("{create}{update}\n"),
        Some(rules) if rules.is_empty() => format!("{create}{update} --versioning\n"),
        Some(rules) => format!(
            "{create}echo '{}' >\"$FILE\"\n{update} --versioning --lifecycle-file=\"$FILE\"\n",
            json!({"rule": rules})
        ),
    }
}

fn lifecycle_rule(expiry: &Expiry) -> Value {
    let mut condition = json!({"isLive": false});
    match expiry {
        Expiry::Superseded => condition["numNewerVersions"] = NEWER_VERSIONS.into(),
        Expiry::Noncurrent(prefix) => {
            condition["daysSinceNoncurrentTime"] = NONCURRENT_DAYS.into();
            if let Some(prefix) = prefix {
                condition["matchesPrefix"] = json!([prefix]);
            }
        }
    }
    json!({"action": {"type": "Delete"}, "condition": condition})
}

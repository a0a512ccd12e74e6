//! The containers and volumes that the document adds to the servers' pods.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, Container, ContainerPort, EmptyDirVolumeSource, EnvVar, EnvVarSource,
    ResourceRequirements, SecretKeySelector, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{
    Amounts, ExtraContainer, ExtraMount, ExtraPort, ExtraVolume, ObjectName, VariableValue,
    VolumeSource,
};

use super::pod;

/// Returns a volume's name in the pod. The prefix keeps it apart from Vaultyard's own volumes.
pub(super) fn volume_name(name: &ObjectName) -> String {
    format!("extra-{name}")
}

pub(super) fn volume(ExtraVolume { name, source, file_mode }: &ExtraVolume) -> Volume {
    let named = Volume { name: volume_name(name), ..Default::default() };
    let default_mode = file_mode.map(i32::from);
    match source {
        VolumeSource::ConfigMap(map) => {
            let source =
                ConfigMapVolumeSource { name: map.to_string(), default_mode, ..Default::default() };
            Volume { config_map: Some(source), ..named }
        }
        VolumeSource::Secret(secret) => {
            let mut volume = pod::secret(&named.name, secret.to_string());
            if let Some(source) = &mut volume.secret {
                source.default_mode = default_mode.or(source.default_mode);
            }
            volume
        }
        VolumeSource::EmptyDirectory(limit) => {
            let source =
                EmptyDirVolumeSource { size_limit: limit.map(bytes), ..Default::default() };
            Volume { empty_dir: Some(source), ..named }
        }
    }
}

pub(super) fn mount(mount: &ExtraMount) -> VolumeMount {
    VolumeMount {
        read_only: mount.is_read_only.then_some(true),
        sub_path: mount.sub_path.clone(),
        ..pod::write(&volume_name(&mount.volume), &mount.path.to_string_lossy())
    }
}

/// Returns a regular container. A sidecar that fails to start would keep the server from starting.
pub(super) fn container(extra: &ExtraContainer) -> Container {
    let mut container = pod::container(extra.name.as_str(), extra.image.as_str());
    let identity = container.security_context.get_or_insert_default();
    (identity.run_as_user, identity.run_as_group) =
        (Some(extra.user.into()), Some(extra.user.into()));
    let port = |ExtraPort { number, name, is_udp }: &ExtraPort| ContainerPort {
        protocol: Some(if *is_udp { "UDP" } else { "TCP" }.to_owned()),
        name: name.as_ref().map(ToString::to_string),
        ..pod::port("", (*number).into())
    };
    let (requests, limits) = (amounts(extra.requests), amounts(extra.limits));
    Container {
        command: unless_empty(extra.command.clone()),
        args: unless_empty(extra.arguments.clone()),
        env: unless_empty(extra.environment.iter().map(variable)),
        ports: unless_empty(extra.ports.iter().map(port)),
        resources: Some(ResourceRequirements { requests, limits, ..Default::default() }),
        volume_mounts: unless_empty(extra.mounts.iter().map(mount)),
        termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
        ..container
    }
}

fn variable((name, value): &(String, VariableValue)) -> EnvVar {
    match value {
        VariableValue::Text(text) => pod::variable(name, text),
        VariableValue::Field(path) => pod::variable_from(name, path),
        VariableValue::Secret(secret, key) => {
            let entry =
                SecretKeySelector { name: secret.to_string(), key: key.clone(), optional: None };
            let source = EnvVarSource { secret_key_ref: Some(entry), ..Default::default() };
            EnvVar { name: name.clone(), value: None, value_from: Some(source) }
        }
    }
}

fn amounts(Amounts { cpu, memory }: Amounts) -> Option<BTreeMap<String, Quantity>> {
    let cpu = cpu.map(|cpu| ("cpu".to_owned(), Quantity(cpu.to_string())));
    let memory = memory.map(|memory| ("memory".to_owned(), bytes(memory)));
    Some(BTreeMap::from_iter(cpu.into_iter().chain(memory))).filter(|all| !all.is_empty())
}

fn bytes(count: u64) -> Quantity {
    Quantity(Binary(count).to_string())
}

/// The API server omits an empty list, which would then look like drift.
fn unless_empty<T>(items: impl IntoIterator<Item = T>) -> Option<Vec<T>> {
    Some(Vec::from_iter(items)).filter(|all| !all.is_empty())
}

//! Converts the extra containers and volumes of `spec.servers` to the model.

use vaultyard_model::cluster::{self, ExtraMount, ExtraPort, Extras, VariableValue, VolumeSource};

use super::optional;
use crate::document::Servers;
use crate::document::extra_volumes::{ExtraVolume, VolumeMount};
use crate::document::extras::{Amounts, ExtraContainer, PortProtocol, Variable, VariableSource};
use crate::scalar::Misread;

pub(crate) fn extras(servers: &Servers) -> Result<Extras, Misread> {
    Ok(Extras {
        containers: servers.extra_containers.iter().map(container).collect::<Result<_, _>>()?,
        volumes: servers.extra_volumes.iter().map(volume).collect::<Result<_, _>>()?,
        server_mounts: mounts(&servers.extra_volume_mounts)?,
    })
}

fn container(container: &ExtraContainer) -> Result<cluster::ExtraContainer, Misread> {
    let ports = container.ports.iter().map(|it| {
        let is_udp = it.protocol == PortProtocol::Udp;
        Ok(ExtraPort { number: it.container_port, name: optional(&it.name)?, is_udp })
    });
    Ok(cluster::ExtraContainer {
        name: container.name.value()?,
        image: container.image.value()?,
        command: container.command.clone(),
        arguments: container.args.clone(),
        environment: container.env.iter().map(variable).collect::<Result<_, _>>()?,
        ports: ports.collect::<Result<_, _>>()?,
        requests: amounts(&container.resources.requests)?,
        limits: amounts(&container.resources.limits)?,
        mounts: mounts(&container.volume_mounts)?,
        user: container.security_context.run_as_user,
    })
}

fn variable(variable: &Variable) -> Result<(String, VariableValue), Misread> {
    let value = match &variable.value_from {
        Some(VariableSource { field_ref: Some(it), .. }) => {
            VariableValue::Field(it.field_path.clone())
        }
        Some(VariableSource { secret_key_ref: Some(it), .. }) => {
            VariableValue::Secret(it.name.value()?, it.key.value()?.to_string())
        }
        _ => VariableValue::Text(variable.value.clone()),
    };
    Ok((variable.name.clone(), value))
}

fn amounts(Amounts { cpu, memory }: &Amounts) -> Result<cluster::Amounts, Misread> {
    Ok(cluster::Amounts { cpu: optional(cpu)?, memory: optional(memory)?.map(|it| it.0) })
}

fn mounts(mounts: &[VolumeMount]) -> Result<Vec<ExtraMount>, Misread> {
    let mount = |it: &VolumeMount| {
        Ok(ExtraMount {
            volume: it.name.value()?,
            path: it.mount_path.value()?,
            sub_path: it.sub_path.clone(),
            is_read_only: it.read_only,
        })
    };
    mounts.iter().map(mount).collect()
}

fn volume(volume: &ExtraVolume) -> Result<cluster::ExtraVolume, Misread> {
    let (source, file_mode) = if let Some(map) = &volume.config_map {
        (VolumeSource::ConfigMap(map.name.value()?), map.default_mode)
    } else if let Some(secret) = &volume.secret {
        (VolumeSource::Secret(secret.secret_name.value()?), secret.default_mode)
    } else {
        let limit = volume.empty_dir.as_ref().map(|it| optional(&it.size_limit)).transpose()?;
        (VolumeSource::EmptyDirectory(limit.flatten().map(|it| it.0)), None)
    };
    Ok(cluster::ExtraVolume { name: volume.name.value()?, source, file_mode })
}

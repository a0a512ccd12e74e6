//! Copies snapshot files from and to an unsealer.

use std::fs::File;
use std::io::Write;
use std::time::Duration;

use tokio::io::AsyncReadExt;
use vaultyard_render::kubernetes::server_pod::UNSEALER;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::POD;

use super::{ClusterHandle, exec};
use crate::Result;

/// An unsealer with a bucket lists its snapshots once a minute.
const LISTED_WITHIN_SECONDS: u32 = 90;

pub(super) async fn download(
    cluster: &ClusterHandle,
    name: &str,
    output: &mut dyn Write,
) -> Result<()> {
    let snapshot = cluster.snapshot(Some(name)).await?;
    let server = snapshot
        .server
        .filter(|_| snapshot.bucket.is_none())
        .unwrap_or(cluster.any_server().await?);
    let pod = Reference::within(POD, cluster.names.namespace(), &server);
    let command = ["vaultyard", "controller", "download-snapshot", &snapshot.name];
    let mut remote =
        cluster.api.start_in(&pod, UNSEALER, &command).await.map_err(exec::not_started)?;
    let (mut errors, mut bytes, mut chunk) = (String::new(), 0, vec![0; 1 << 16]);
    let copy = async {
        while let length @ 1.. = remote.stdout.read(&mut chunk).await? {
            output.write_all(&chunk[..length])?;
            bytes += length as u64;
        }
        Ok(())
    };
    tokio::try_join!(copy, remote.stderr.read_to_string(&mut errors))
        .map_err(cannot("download", name))?;
    let reason = match errors.trim().trim_start_matches("Error: ") {
        _ if bytes == snapshot.bytes && bytes > 0 => return Ok(()),
        errors if exec::is_unsupported(errors) => return Err(exec::unsupported(&server)),
        "" => "the connection was interrupted",
        errors => errors,
    };
    Err(Failure::text(Kind::Failed, format!("cannot download {name}: {reason}")))
}

pub(super) async fn upload(cluster: &ClusterHandle, file: File) -> Result<String> {
    let bytes = file.metadata().map_err(cannot("read", "the snapshot"))?.len().to_string();
    let server = cluster.any_server().await?;
    let name = exec::run(
        &cluster.api,
        (&cluster.names, &server),
        &["upload-snapshot", &bytes],
        Some(file.into()),
    )
    .await?;
    let name = name.expose_text().unwrap_or_default().trim();
    for _ in 0..LISTED_WITHIN_SECONDS {
        if cluster.snapshot(Some(name)).await.is_ok() {
            break;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Ok(name.to_owned())
}

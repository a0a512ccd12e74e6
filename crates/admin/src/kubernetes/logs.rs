//! Reads the logs of server pods.

use std::pin::Pin;

use futures_util::stream::{SelectAll, Stream, StreamExt};
use vaultyard_render::kubernetes::server_pod::SERVER;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::POD;

use crate::kubernetes::connect::ClusterHandle;
use crate::{LogRequest, Print, Result};

type Lines = Pin<Box<dyn Stream<Item = Result<String>> + Send>>;

/// Prints the logs of the server containers.
pub(super) async fn run(
    cluster: &ClusterHandle,
    LogRequest { server, follow, tail }: LogRequest<'_>,
    print: Print<'_>,
    progress: &Progress,
) -> Result<()> {
    let status = cluster.written_status().await?;
    let ClusterHandle { api, names } = cluster;
    let known: Vec<&str> = status.servers.iter().map(|server| server.name.as_str()).collect();
    crate::refuse_unknown_server(&known, server)?;
    let chosen: Vec<&str> =
        known.into_iter().filter(|name| server.is_none_or(|server| server == *name)).collect();
    let prefixed = chosen.len() > 1;
    let mut all: SelectAll<Lines> = SelectAll::new();
    let (mut without, count) = (None, chosen.len());
    for name in chosen {
        let pod = Reference::within(POD, names.namespace(), name);
        let lines = match api.log(&pod, SERVER, tail, follow).await {
            Ok(lines) => lines,
            // Still print the logs of the other servers.
            Err(error) if count > 1 => {
                progress.warn(format!("{name} | {error}"));
                without = Some(error);
                continue;
            }
            Err(error) => return Err(failed(error)),
        };
        let prefix = if prefixed { format!("{name} | ") } else { String::new() };
        let lines: Lines = Box::pin(lines.map(move |line| match line {
            Ok(line) => Ok(format!("{prefix}{line}")),
            Err(error) => Err(failed(error)),
        }));
        if follow {
            all.push(lines);
        } else {
            print_all(lines, print).await?;
        }
    }
    print_all(all, print).await?;
    match without {
        None => Ok(()),
        Some(error) => Err(failed(error)),
    }
}

async fn print_all(lines: impl Stream<Item = Result<String>>, print: Print<'_>) -> Result<()> {
    let mut lines = std::pin::pin!(lines);
    while let Some(line) = lines.next().await {
        print(line?)?;
    }
    Ok(())
}

//! Installs plugin binaries in the servers' plugin directory. A file gets its final name only after its checksum or the
//! digest of its image is verified, and installed plugins are not fetched again.

mod search;

use std::env::consts::ARCH;
use std::fs::{File, Permissions};
use std::io::{self, Seek};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};

use vaultyard_durable::{self as durable, Unnamed, checksums};
use vaultyard_model::cluster::{Plugin, PluginSource};
use vaultyard_registry::ImageName;
use vaultyard_registry::client::Settings;
use vaultyard_registry::logins::LoginFiles;
use vaultyard_registry::store::Image;

use self::search::{Search, checksum};
use crate::failure::{Failure, Kind, bad_input, cannot, failed};
use crate::images::{registries, registries_with};
use crate::progress::Progress;

/// The source of registry credentials.
pub enum Logins {
    /// The user's docker and podman credentials.
    OfPerson,
    /// The credentials in these files.
    In(Vec<PathBuf>),
}

/// Ensures that each plugin's binary is in `folder`.
///
/// # Errors
/// [`Kind::BadInput`] if the source does not have the binary, or another kind if the source cannot be read.
pub async fn place(
    plugins: &[Plugin],
    folder: &Path,
    logins: &Logins,
    progress: &Progress,
) -> Result<(), Failure> {
    for plugin in plugins {
        let path = folder.join(plugin.file());
        if !is_in(folder, plugin) {
            durable::make_private_folder(folder).map_err(cannot("create", folder))?;
            let (program, checksum) = fetch(plugin, folder, logins, progress).await?;
            if is_foreign(&program) {
                let what = format!("cannot use the plugin {plugin}: it is not built for {ARCH}");
                return Err(Failure::text(Kind::BadInput, what));
            }
            checksums::record(folder, &plugin.file(), &checksum)
                .map_err(cannot("write in", folder))?;
            keep(program, &path).map_err(cannot("write", &path))?;
        }
        std::fs::set_permissions(&path, Permissions::from_mode(0o700))
            .map_err(cannot("set the permissions of", &path))?;
    }
    Ok(())
}

/// Fetches a plugin to verify its checksum, then discards it.
///
/// # Errors
/// Fails if the binary cannot be fetched or its checksum does not match.
pub async fn check(plugin: &Plugin, progress: &Progress) -> Result<(), Failure> {
    fetch(plugin, &std::env::temp_dir(), &Logins::OfPerson, progress).await.map(drop)
}

/// Returns whether the plugin's binary is in `folder` with the right checksum.
pub fn is_in(folder: &Path, plugin: &Plugin) -> bool {
    let found =
        File::open(folder.join(plugin.file())).and_then(|mut it| checksum(&mut it, io::sink()));
    let expected = plugin.completed(&checksums::recorded(folder)).registered().checksum;
    found.is_ok_and(|found| found == expected)
}

/// Returns the plugins with the checksums that were recorded in `folder`.
pub fn completed(plugins: &[Plugin], folder: &Path) -> Vec<Plugin> {
    if plugins.iter().all(|it| it.checksum().is_some()) {
        return plugins.to_vec();
    }
    let checksums = checksums::recorded(folder);
    plugins.iter().map(|it| it.completed(&checksums)).collect()
}

/// Fetches the binary into an unnamed file on the file system of `folder`, and returns it with its checksum.
async fn fetch(
    plugin: &Plugin,
    folder: &Path,
    logins: &Logins,
    progress: &Progress,
) -> Result<(File, String), Failure> {
    progress.waiting(format!("fetching the plugin {plugin}"));
    let room = tempfile::tempfile_in(folder).map_err(cannot("write in", folder))?;
    let found = from_source(plugin, Search::new(plugin.checksum().cloned(), room), logins).await;
    let program = found.map_err(|why| {
        Failure::text(why.kind(), format!("cannot fetch the plugin {plugin}: {}", why.message()))
    })?;
    let pin = if plugin.checksum().is_some() { "checksum" } else { "image digest" };
    progress.done(format!("the plugin {plugin} has the declared {pin}"));
    Ok(program)
}

async fn from_source(
    plugin: &Plugin,
    mut search: Search,
    logins: &Logins,
) -> Result<(File, String), Failure> {
    match &plugin.source {
        PluginSource::File(path) => {
            // Opening a pipe would block.
            if !path.is_file() {
                return Err(Failure::text(
                    Kind::BadInput,
                    format!("{} does not exist or is not a regular file", path.display()),
                ));
            }
            let name = path.display().to_string();
            File::open(path)
                .and_then(|mut it| search.look(&name, &mut it))
                .map_err(cannot("copy", path))?;
        }
        PluginSource::Image { name, file, plain_http } => {
            let plain_http = Vec::from_iter(plain_http.then(|| name.host().to_owned()));
            let registries = match logins {
                Logins::OfPerson => registries(&plain_http, None)?,
                Logins::In(files) => registries_with(
                    Settings { plain_http, ..Settings::default() },
                    LoginFiles::named(files.clone()),
                )?,
            };
            let name: ImageName = name.or_tagged(&plugin.tag()).parse().map_err(bad_input)?;
            let image = Image::new(&name, &registries).await.map_err(failed)?;
            search = search.in_image(&image, file.as_deref()).await.map_err(failed)?;
        }
    }
    search.end().map_err(bad_input)
}

/// Returns whether this is an ELF file for another architecture than this machine's (`e_machine` in elf(5)).
fn is_foreign(program: &File) -> bool {
    let own = match ARCH {
        "x86_64" => [62, 0],
        "aarch64" => [183, 0],
        _ => return false,
    };
    let mut header = [0; 20];
    program.read_exact_at(&mut header, 0).is_ok()
        && header.starts_with(b"\x7fELF")
        && !header.ends_with(&own)
}

fn keep(mut program: File, path: &Path) -> io::Result<()> {
    let mut copy = Unnamed::beside(path)?;
    program.rewind()?;
    io::copy(&mut program, &mut copy)?;
    durable::remove(path)?;
    copy.create().map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_binary_for_another_architecture_is_foreign() {
        assert!(!is_foreign(&File::open(std::env::current_exe().unwrap()).unwrap()));
        let s390 = tempfile::tempfile().unwrap();
        s390.write_all_at(b"\x7fELF", 0).unwrap();
        s390.write_all_at(&[0, 22], 18).unwrap();
        assert!(is_foreign(&s390));
    }
}

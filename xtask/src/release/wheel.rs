//! A Python wheel that carries the program, so that `pip install vaultyard` puts it on the PATH
//! (<https://packaging.python.org/en/latest/specifications/binary-distribution-format/>).

use std::io::{self, Cursor, Write};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::VERSION;
use super::contents::Contents;
use super::program::Program;
use crate::image::layer::Packing;
use crate::shell;

/// Returns the wheel's name and contents.
pub(super) fn make(contents: &Contents, program: &Program) -> Result<(String, Vec<u8>), String> {
    let architecture = program.architecture.name();
    // A static binary works with any C library, so it gets both platform tags.
    let platform = format!("manylinux_2_17_{architecture}.musllinux_1_1_{architecture}");
    let name = format!("vaultyard-{VERSION}-py3-none-{platform}.whl");
    let readme = shell::root().join("README.md");
    let readme = std::fs::read_to_string(&readme).map_err(|error| shell::fault(&readme, &error))?;
    let about = format!("vaultyard-{VERSION}.dist-info");
    let tags = platform.split('.').map(|it| format!("Tag: py3-none-{it}\n")).collect::<String>();
    let files = [
        (format!("vaultyard-{VERSION}.data/scripts/vaultyard"), program.bytes.clone(), 0o755),
        (format!("{about}/METADATA"), metadata(&readme).into_bytes(), 0o644),
        (
            format!("{about}/WHEEL"),
            format!("Wheel-Version: 1.0\nGenerator: vaultyard\nRoot-Is-Purelib: false\n{tags}")
                .into_bytes(),
            0o644,
        ),
        (format!("{about}/licenses/LICENSE"), contents.licence.clone(), 0o644),
    ];
    let packed = pack(&files, &format!("{about}/RECORD"), contents.packing);
    packed.map(|packed| (name.clone(), packed)).map_err(|error| format!("{name}: {error}"))
}

fn metadata(readme: &str) -> String {
    format!(
        "Metadata-Version: 2.4\nName: vaultyard\nVersion: {VERSION}\n\
         Summary: Creates an OpenBao or HashiCorp Vault cluster from one file, and keeps it running\n\
         License-Expression: Apache-2.0\nLicense-File: LICENSE\nRequires-Python: >=3.8\n\
         Description-Content-Type: text/markdown\n\n{readme}"
    )
}

/// Packs the files and the RECORD of their checksums.
fn pack(files: &[(String, Vec<u8>, u32)], record: &str, packing: Packing) -> io::Result<Vec<u8>> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let (method, level) = match packing {
        Packing::Smallest => (CompressionMethod::Deflated, Some(9)),
        Packing::Stored => (CompressionMethod::Stored, None),
    };
    let options = |mode| {
        SimpleFileOptions::default()
            .compression_method(method)
            .compression_level(level)
            .last_modified_time(DateTime::default())
            .unix_permissions(mode)
    };
    let mut records = String::new();
    for (path, content, mode) in files {
        archive.start_file(path, options(*mode))?;
        archive.write_all(content)?;
        let sum = URL_SAFE_NO_PAD.encode(Sha256::digest(content));
        records += &format!("{path},sha256={sum},{}\n", content.len());
    }
    records += &format!("{record},,\n");
    archive.start_file(record, options(0o644))?;
    archive.write_all(records.as_bytes())?;
    Ok(archive.finish()?.into_inner())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wheel_records_every_file_and_is_always_the_same() {
        let files = [("a/b".to_owned(), b"c".to_vec(), 0o755)];
        let packed = || pack(&files, "RECORD", Packing::Smallest).unwrap();
        assert_eq!(packed(), packed());
        let mut archive = zip::ZipArchive::new(Cursor::new(packed())).unwrap();
        assert_eq!(
            archive.by_name("a/b").unwrap().unix_mode().map(|mode| mode & 0o777),
            Some(0o755)
        );
        let record = io::read_to_string(archive.by_name("RECORD").unwrap()).unwrap();
        // The sum of "c", as `printf c | openssl dgst -sha256 -binary | basenc --base64url` gives it.
        assert_eq!(record, "a/b,sha256=Ln0sA6lQeuJl7PW1NWiFpTOTogKdJBOUmXJloaJa78Y,1\nRECORD,,\n");
    }
}

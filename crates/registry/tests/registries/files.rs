//! Tests of images in directories and archives.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use vaultyard_registry::Digest;
use vaultyard_registry::copy::{Options, Receipt, attach, copy};
use vaultyard_registry::store::Image;

use crate::sample::{build_index, digest, image, noise, oci, registries, skopeo};

/// Copies between two names in which `$` stands for `folder`.
async fn mirror(folder: &Path, source: &str, target: &str) -> Result<Receipt, String> {
    let open = async |name: &str| {
        let name = name.replace('$', folder.to_str().unwrap()).parse().unwrap();
        Image::new(&name, &registries()).await.map_err(|error| error.to_string())
    };
    let (source, target) = (open(source).await?, open(target).await?);
    copy(&source, &target, &Options::default()).await.map_err(|error| error.to_string())
}

fn shell(folder: &Path, script: &str) {
    assert!(
        Command::new("sh").args(["-ec", script]).current_dir(folder).status().unwrap().success()
    );
}

/// Writes an index of two platforms to the layout `source`, with the tag `1`.
async fn source(folder: &Path) -> (Image, Value) {
    let source = image(&registries(), &oci(&folder.join("source"), "1")).await;
    let index = build_index(&source.store, "1").await;
    (source, index)
}

#[tokio::test]
async fn a_directory_is_read_back_with_or_without_a_tag() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let made = digest(&source(folder).await.1);
    // The source lists the images of its index too, as earlier versions wrote it.
    mirror(folder, "oci:$/source", "oci:$/untagged").await.unwrap();
    mirror(folder, "oci:$/source:1", "oci:$/tagged").await.unwrap();
    shell(folder, "tar -C tagged -cf tagged.tar .");
    for name in
        ["oci:$/untagged", "$/tagged", "oci:$/tagged.tar:1", &format!("oci:$/tagged@{made}")]
    {
        assert_eq!(mirror(folder, name, "oci:$/copy").await.unwrap().digest, made, "{name}");
    }
    let name = format!("oci:{}/untagged", folder.display());
    assert_eq!(Digest::compute(&skopeo(&["inspect", "--raw", &name])), made);
    let missing = mirror(folder, "oci:$/tagged:2", "oci:$/copy").await.unwrap_err();
    assert!(missing.ends_with(&format!("which has 1 ({made})")), "{missing}");
}

#[tokio::test]
async fn selecting_a_platform_reports_the_signatures_of_the_index() {
    let folder = tempfile::tempdir().unwrap();
    let (source, index) = source(folder.path()).await;
    let index = serde_json::from_value(index).unwrap();
    attach(&source.store, &index, "a/signature", "a/b", "s".into()).await.unwrap();
    let target = image(&registries(), &oci(&folder.path().join("copy"), "1")).await;
    for (platforms, expected) in [(&["amd64"][..], (0, 1)), (&["amd64", "arm64"], (1, 0))] {
        let platforms = platforms.iter().map(|it| it.parse().unwrap()).collect();
        let receipt =
            copy(&source, &target, &Options { platforms, ..Options::default() }).await.unwrap();
        assert_eq!((receipt.companions.len(), receipt.dropped.len()), expected);
    }
}

/// The format is that of Docker before version 25, which links repeated layers.
#[tokio::test]
async fn an_archive_from_docker_save_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let layers = [Digest::compute(b"layer\n"); 2];
    let config = |architecture| json!({"os": "linux", "architecture": architecture, "rootfs": {"diff_ids": layers}});
    let list = json!([
        {"Config": "a.json", "RepoTags": ["vault:1"], "Layers": ["a/layer.tar", "b/layer.tar"]},
        {"Config": "b.json", "RepoTags": ["r.example/b:1", "b:2"], "Layers": ["layer.tar.gz"]},
    ]);
    for (name, content) in [("a", config("amd64")), ("b", config("arm64")), ("manifest", list)] {
        std::fs::write(folder.join(format!("{name}.json")), content.to_string()).unwrap();
    }
    shell(
        folder,
        "mkdir a b; echo layer > a/layer.tar; ln -s ../a/layer.tar b; gzip < a/layer.tar > layer.tar.gz",
    );
    shell(folder, "tar -cf saved.tar a b *.json *.gz; gzip -k saved.tar");
    for (name, platform) in [
        ("docker-archive:$/saved.tar:docker.io/library/vault:1", "linux/amd64"),
        ("oci:$/saved.tar.gz:2", "linux/arm64"),
    ] {
        let receipt = mirror(folder, name, "oci:$/copy").await.unwrap();
        assert_eq!((receipt.platforms, receipt.sent_blobs), (vec![platform.parse().unwrap()], 2));
    }
    let ambiguous = mirror(folder, "$/saved.tar:1", "oci:$/copy").await.unwrap_err();
    assert!(
        ambiguous.contains("it contains several") && ambiguous.contains("vault:1"),
        "{ambiguous}"
    );
}

/// With containerd's image store, `docker save` writes the whole index but only the layers that were pulled.
#[tokio::test]
async fn a_saved_index_yields_the_platform_that_was_pulled() {
    let folder = tempfile::tempdir().unwrap();
    source(folder.path()).await;
    let absent = Digest::compute(&noise(1, 50_000)).hex();
    let script = format!(
        "cd source; rm blobs/sha256/{absent}; echo [] > manifest.json; tar -cf ../saved.tar *"
    );
    shell(folder.path(), &script);
    let receipt = mirror(folder.path(), "docker-archive:$/saved.tar", "oci:$/copy").await.unwrap();
    assert_eq!(receipt.platforms, ["linux/arm64".parse().unwrap()]);
}

#[tokio::test]
async fn a_path_without_images_is_reported_with_what_was_expected() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    shell(
        folder,
        "mkdir empty; seq 9999 > text; tar -cf other.tar text; head -c 2000 other.tar > cut.tar",
    );
    for (name, why) in [
        ("absent", "it does not exist"),
        ("empty", "the directory has no index.json"),
        ("text", "it is not a tar archive"),
        ("other.tar", "the archive has neither index.json nor manifest.json at its top level"),
        ("cut.tar", "the archive is truncated or damaged"),
    ] {
        let refused = mirror(folder, &format!("oci:$/{name}"), "oci:$/copy").await.unwrap_err();
        assert!(refused.contains(&format!("{why}; expected an OCI layout")), "{refused}");
    }
}

#[tokio::test]
async fn no_directory_is_created_under_the_name_of_an_archive() {
    let folder = tempfile::tempdir().unwrap();
    source(folder.path()).await;
    for target in ["oci:$/out.tar", "oci:$/out.tgz:1", "docker-archive:$/out"] {
        let refused = mirror(folder.path(), "oci:$/source:1", target).await.unwrap_err();
        assert!(refused.contains("archives are read-only"), "{refused}");
    }
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
}

//! Scans a layer with the real OpenBao binary, of about 180 MB.

use std::collections::BTreeSet;
use std::fs::{File, read_to_string};
use std::path::Path;

use vaultyard_images::inventory::{Inventory, read_layer};
use vaultyard_registry::Digest;
use vaultyard_testkit::openbao::program;

#[test]
fn all_modules_of_openbao_are_listed_with_their_names() {
    // Stream the archive while it is being built.
    let (input, output) = std::io::pipe().unwrap();
    let sender = std::thread::spawn(move || {
        let mut tar = tar::Builder::new(output);
        tar.append_file("usr/bin/bao", &mut File::open(program()).unwrap()).unwrap();
        tar.finish().unwrap();
    });
    let layer = read_layer("application/vnd.oci.image.layer.v1.tar", input).unwrap();
    sender.join().unwrap();
    let found = Inventory::from_layers(Digest::compute(b""), [layer]);
    assert_eq!(found.unread, []);

    let ours: BTreeSet<_> =
        found.packages.iter().map(|it| format!("{} {}", it.name, it.version)).collect();
    let listed = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/syft/bao");
    let theirs: BTreeSet<_> = read_to_string(listed).unwrap().lines().map(str::to_owned).collect();
    // syft names a module replaced by a directory after that directory, so no advisory matches it.
    let only_ours: Vec<_> = ours.difference(&theirs).collect();
    assert_eq!(
        only_ours,
        [
            "github.com/boltdb/bolt v1.3.1",
            "github.com/openbao/openbao/api/auth/kubernetes/v2 v2.0.1",
            "github.com/openbao/openbao/api/v2 v2.7.0",
            "github.com/openbao/openbao/sdk/v2 v2.6.2",
            "stdlib 1.27.3",
        ]
    );
    let only_theirs: Vec<_> = theirs.difference(&ours).collect();
    assert_eq!(
        only_theirs,
        [
            "./api (devel)",
            "./api/auth/kubernetes (devel)",
            "./internal/helper/stubbolt (devel)",
            "./sdk (devel)",
            "stdlib go1.27.3",
        ]
    );

    let functions = found.packages[0].functions.clone().unwrap();
    assert!(functions.to_bytes().len() < 400_000);
    assert!(functions.holds("golang.org/x/crypto/ssh", "ParsePublicKey"));
    assert!(functions.holds("net/http", "Server.Serve"));
    assert!(!functions.holds("golang.org/x/net/html", "Render"));
}

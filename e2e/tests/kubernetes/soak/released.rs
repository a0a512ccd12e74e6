//! Upgrading Vaultyard on Kubernetes by running the new release's `up` with its image.

use vaultyard_e2e::kubernetes::{Kube, Machines, own_image};
use vaultyard_testkit::parts;

use crate::changes::drains::fails_no_request;

#[test]
fn the_released_binary_is_upgraded_to_this_one_while_clients_write() {
    let _machines = Machines::shared();
    let program = parts::built("released-binary", "released/build/debug/vaultyard");
    let image = std::fs::read_to_string(parts::built("released-image", "released/image")).unwrap();
    let cluster = Kube::declared("");
    // Other tests applied the CRD with kubectl, and this release's CRD differs.
    let words = ["up", "-f", &cluster.document(), "--adopt", "--image", &image];
    let before = cluster.run_by(&program, &words);
    assert_eq!(before.code, Some(0), "{before:#?}\n{}", cluster.all_there_is());
    let kept = cluster.vaultyard(&["snapshot", "take"]).done().trim().to_owned();
    let image = own_image();
    fails_no_request(&cluster, |cluster| {
        let up = cluster.up(&["--image", &image]);
        assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    });
    for pod in cluster.pods().unwrap() {
        assert!(pod["spec"].to_string().contains(&image), "{pod:#}");
    }
    let _ = cluster.vaultyard(&["snapshot", "verify", &kept]).done();
}

//! The core scenario on Kubernetes.

use vaultyard_e2e::kubernetes::{Kube, Machines, own_image, server_image};
use vaultyard_e2e::{Lifecycle, write_approvers};

#[test]
fn a_new_pipeline_delivers_an_upgrade_and_production_survives_a_crash_and_a_restore() {
    let _machines = Machines::shared();
    let [old, new] = ["2.7.1", "2.7.2"].map(|version| server_image("openbao", version));
    let (acceptance, production) = (Kube::declared(""), Kube::declared(""));
    let name = production.name();
    write_approvers(&["bob"], |name, text| production.write(name, text));
    let init = &format!(
        "--platform kubernetes --image {} --server-image {old}
         sed -i 's/namespace: vault-acceptance/namespace: {}/; s/namespace: vault/namespace: {name}/' pipeline.yaml
         sed -i 's/^  name: vault$/  name: {name}/' vaultyard.yaml settings.yaml",
        own_image(),
        acceptance.name()
    );
    let shell = &|line: &str| {
        production.shell(&format!(
            "unset VAULTYARD_TARGET VAULTYARD_IMAGE VAULTYARD_SERVER_IMAGE; cd; {line}"
        ))
    };
    let crash = &|| {
        let servers = [0, 1, 2].map(|ordinal| production.server(ordinal));
        let servers = servers.each_ref().map(String::as_str);
        production.recovers_from(&servers, |it| it.kill(&servers));
    };
    let upgrade = &format!("s|{old}|{new}|");
    Lifecycle { shell, name, init, upgrade, access: &|| production.access(), crash }.play();
}

//! The core scenario on one machine.

use vaultyard_e2e::{Access, Home, Lifecycle, Processes, write_approvers};

use crate::delivery::in_production;

#[test]
fn a_new_pipeline_delivers_an_upgrade_and_production_survives_a_crash_and_a_restore() {
    let home = Home::new();
    home.has_fetched("2.7.1");
    home.has_fetched("2.7.2");
    write_approvers(&["bob"], |name, text| home.write(name, text));
    let access = &|| {
        let lines =
            in_production(&home, "echo $BAO_ADDR; echo $BAO_CACERT; vaultyard login --print");
        Access::new(&Vec::from_iter(lines.lines()))
    };
    let crash = &|| {
        let processes = Processes::for_directory(&home.state().join("production"));
        home.processes().kill(processes.supervisor("vault-0").unwrap());
        processes.wait_until_no_server_runs();
        let _ = home.run(&["deliver", "--author", "ann@example.com"]).done();
    };
    let shell = &|line: &str| home.shell(line);
    Lifecycle { shell, name: "vault", init: "", upgrade: "", access, crash }.play();
}

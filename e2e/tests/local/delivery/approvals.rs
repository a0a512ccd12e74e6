//! `approve` refuses approvals that would not count.

use vaultyard_e2e::write_approvers;

use super::{deliver, delivery_state, production_alone, written};

#[test]
fn an_approval_that_would_not_count_is_refused_and_not_kept() {
    let home = written();
    production_alone(&home, 1, "");
    write_approvers(&["stranger"], |name, text| home.write(name, text));
    write_approvers(&["ann", "bob"], |name, text| home.write(name, text));
    let _ = home.shell("sed -n 's/^bob@example.com //p' approvers > other.pub").done();
    let before = deliver(&home);
    let (release, _) = delivery_state(&before);
    for (release, key, code, why) in [
        (release.as_str(), "ann", 5, "the author of a release cannot approve it"),
        (&release, "stranger", 5, "a key that is not in the approvers file"),
        (&release, "other.pub", 2, "a public key that `ssh-add -L` lists"),
        ("vault-none", "bob", 2, "there is no release vault-none"),
    ] {
        let said = home.run(&["approve", release, "--key", key, "--reason", "seen"]);
        assert!(said.code == Some(code) && said.stderr.contains(why), "{said:#?}");
    }
    let after = deliver(&home);
    assert_eq!((after.code, delivery_state(&after).0), (Some(5), release));
    assert!(!after.stdout.contains("does not count"), "{after:#?}");
}

//! `approve` signs as Git does, and refuses approvals that would not count.

use vaultyard_e2e::write_approvers;

use super::{deliver, delivery_state, production_alone, written};

/// Bob's private key exists only in an agent. Cy's is known only to a program that stands in for a password manager.
#[test]
fn a_key_in_an_agent_or_behind_a_signing_program_approves() {
    let home = written();
    production_alone(&home, 2, "");
    write_approvers(&["bob", "cy"], |name, text| home.write(name, text));
    let (release, _) = delivery_state(&deliver(&home));
    let line = format!(
        r#"git init -q; chmod 600 bob cy; ssh-keygen -yf bob > bob.pub
        approve='vaultyard approve {release} --reason seen --valid-for 30d'
        git config user.signingKey bob.pub
        ssh-agent sh -ec "ssh-add -q bob; rm bob; $approve"

        echo '#!/bin/sh
        test "$1 $2 $3 $5 $7" = "-Y sign -n -f -U" && ssh-keygen -yf cy | grep -qFf "$6" &&
        exec ssh-keygen -q -Y sign -n "$4" -f cy "$8"' > manager; chmod +x manager
        git config gpg.ssh.program "$PWD/manager"; git config user.signingKey "key::$(ssh-keygen -yf cy)"
        $approve"#
    );
    let printed = home.shell(&line).done();
    let [bob, cy] = printed.lines().collect::<Vec<_>>()[..] else { panic!("{printed}") };
    assert!(bob.ends_with("1 of 2 missing") && cy.ends_with("continues"), "{printed}");
}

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

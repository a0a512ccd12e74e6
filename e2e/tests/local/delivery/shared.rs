//! A pipeline that stores its signed log in a bucket.

use std::net::Ipv4Addr;

use vaultyard_e2e::{Google, write_approvers};

use super::{REFUSED, approve, declare, deliver, delivery_state, production_alone, written};

#[test]
fn another_machine_approves_and_a_release_without_a_safe_rollback_stops() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    let home = written().with_environment(google.environment());
    home.has_fetched("2.6.2");
    let pipeline = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: Pipeline\nmetadata: {{name: vault}}\nspec:\n  base: vaultyard.yaml\n  \
         verification: checks.yaml\n  store: {}\n  environments: [{{name: production, approvals: {{approvers: approvers}}}}]\n",
        google.snapshots()
    );
    let _ = home.write("pipeline.yaml", &pipeline);
    let elsewhere = |words: &str| home.shell(&format!("vaultyard --state elsewhere {words}"));
    declare(&home, "2.6.2", REFUSED);
    let (first, _) = delivery_state(&deliver(&home));
    let _ = elsewhere(&format!("approve {first} --key bob --reason seen")).done();
    let on_the_laptop = || {
        let refused = elsewhere("deliver --author ann@example.com");
        assert!(
            refused.code == Some(1) && refused.stderr.contains("there is no cluster in"),
            "{refused:#?}"
        );
    };
    on_the_laptop();
    let _ = deliver(&home).done();
    on_the_laptop();

    let _ = home
        .write("pipeline.yaml", &(pipeline + "  signing: {keyFile: bob, signers: approvers}\n"));
    let unsigned = deliver(&home);
    assert!(unsigned.stderr.contains("its last line is not signed"), "{unsigned:#?}");
    let _ = home.shell("chmod 600 bob; vaultyard history sign").done();

    declare(&home, "2.7.2", "404");
    let waits = deliver(&home);
    assert!(waits.stdout.contains(r#""rollbackClass": "restore""#), "{waits:#?}");
    approve(&home, &delivery_state(&waits).0);
    let stopped = deliver(&home);
    assert_eq!(stopped.code, Some(1), "{stopped:#?}");
    for told in ["production is stopped: 2.7.2 cannot be downgraded to 2.6.2", "snapshot restore"] {
        assert!(stopped.stderr.contains(told), "{stopped:#?}");
    }
    assert_eq!(home.run(&["rollback", "production"]).code, Some(5));

    let heads = home.run(&["history", "verify"]).done();
    assert!(heads.contains("bob@example.com"), "{heads}");
    assert_eq!(elsewhere("history verify").done(), heads);
    // A truncated log is restored from the bucket; a modified one is detected.
    assert_eq!(
        home.shell("sed -i '$d' state/production.log; vaultyard history verify").done(),
        heads
    );
    let changed = home.shell("sed -i '$s/frozen/resumed/' state/production.log; vaultyard history");
    assert!(changed.stderr.contains("has diverged from"), "{changed:#?}");
}

#[test]
fn an_approval_that_is_killed_and_given_again_counts_once() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    // With a bucket, at `before` the approval is only in the bucket.
    for (store, missing) in
        [(String::new(), [2, 1]), (format!("store: {}", google.snapshots()), [1, 1])]
    {
        let home = written().with_environment(google.environment());
        production_alone(&home, 2, &store);
        write_approvers(&["bob", "cy"], |name, text| home.write(name, text));
        let waits_for = |missing: u8| {
            let waits = deliver(&home);
            assert!(
                waits.code == Some(5) && waits.stdout.contains(&format!("{missing} of 2 missing")),
                "{waits:#?}"
            );
            delivery_state(&waits).0
        };
        let line = format!("exec vaultyard approve {} --reason seen --key", waits_for(2));
        for (when, missing) in ["before", "after"].into_iter().zip(missing) {
            let died = home.shell(&format!("VAULTYARD_FAULT=delivery/approvals/{when} {line} bob"));
            assert_eq!(died.code, None, "{died:#?}");
            waits_for(missing);
        }
        let again = home.shell(&format!("{line} bob")).done();
        assert!(again.contains("1 of 2 missing; bob@example.com has approved more than once"));
        assert!(home.shell(&format!("{line} cy")).done().contains("approved for production"));
    }
}

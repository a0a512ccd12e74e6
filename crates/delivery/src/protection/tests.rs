use jiff::SignedDuration;
use serde_json::json;
use ssh_key::private::{Ed25519Keypair, PrivateKey};

use super::*;
use crate::approval::{self, Statement, sign};
use crate::release::{Content, FORMAT};

fn at(minute: i64) -> Timestamp {
    Timestamp::constant(1_800_000_000, 0) + SignedDuration::from_mins(minute)
}

fn key(person: u8) -> PrivateKey {
    Ed25519Keypair::from_seed(&[person; 32]).into()
}

/// Returns an approval that is valid for an hour from this minute.
fn approval(person: u8, release: Digest, environment: &str, minute: i64) -> Signed {
    let statement = Statement {
        format: approval::FORMAT,
        release,
        environment: environment.to_owned(),
        principal: None,
        reason: "seen".to_owned(),
        made: at(minute),
        until: at(minute + 60),
    };
    sign(&statement, &key(person)).unwrap()
}

/// Returns a permit for release `number`, whose policy lists `approver`, approved by `by` at minute `number`.
fn permit(number: i64, approver: u8, by: u8, environment: &str) -> Permit {
    let approvers =
        format!("{approver}@example.com {}\n", key(approver).public_key().to_openssh().unwrap());
    let policy = Some(Policy { required: 1, valid_for_seconds: 86_400, approvers });
    let content = |name: &str| {
        (
            name.to_owned(),
            Content {
                document: json!([name, number]),
                policy: policy.clone(),
                ..Content::default()
            },
        )
    };
    let release = Release {
        format: FORMAT,
        pipeline: "vault".to_owned(),
        author: None,
        environments: ["acceptance", "production"].map(content).into(),
        verification: None,
        scripts: Default::default(),
        images: None,
        definition: None,
    };
    Permit {
        environment: environment.to_owned(),
        release: release.text().unwrap(),
        approvals: vec![approval(by, release.digest().unwrap(), environment, number)],
        maintenance: Vec::new(),
        last_good: None,
    }
}

fn first() -> Protection {
    permit(1, 1, 1, "production").judge(None, at(1)).unwrap().protection.unwrap()
}

#[test]
fn nobody_changes_the_approvers_and_passes_with_them() {
    let refused = permit(2, 2, 2, "production").judge(Some(&first()), at(2)).unwrap_err();
    assert!(refused.contains("not in the approvers file"), "{refused}");
    let second = permit(2, 2, 1, "production").judge(Some(&first()), at(2)).unwrap().protection;
    assert!(permit(3, 2, 2, "production").judge(second.as_ref(), at(3)).is_ok());
    assert!(permit(3, 2, 1, "production").judge(second.as_ref(), at(3)).is_err());
}

#[test]
fn what_was_approved_for_another_environment_does_not_count() {
    let refused = permit(2, 1, 1, "acceptance").judge(Some(&first()), at(2)).unwrap_err();
    assert!(refused.contains("for another environment"), "{refused}");
}

#[test]
fn an_old_permit_leads_back_and_changes_no_approver() {
    let second = permit(2, 2, 1, "production").judge(Some(&first()), at(2)).unwrap().protection;
    for minute in [3, 10_000] {
        let back = permit(1, 1, 2, "production").judge(second.as_ref(), at(minute)).unwrap();
        assert_eq!((back.document, &back.protection), (json!(["production", 1]), &second));
    }
}

#[test]
fn a_protected_cluster_does_not_believe_where_it_would_go_back_to() {
    let unapproved = permit(9, 9, 9, "production");
    let last_good = Some(Digest::compute(unapproved.release.as_bytes()));
    let second = Permit { last_good, ..permit(2, 1, 1, "production") };
    for (before, believed) in [(Some(first()), false), (None, true)] {
        let after = second.judge(before.as_ref(), at(2)).unwrap().protection;
        assert_eq!(unapproved.judge(after.as_ref(), at(9)).is_ok(), believed);
    }
}

#[test]
fn maintenance_ends_with_its_approvals() {
    let mut permit = permit(1, 1, 1, "production");
    permit.maintenance.clone_from(&permit.approvals);
    assert!(!first().is_in_maintenance(&permit, at(5)));
    permit.maintenance = vec![approval(1, maintenance("vault"), "production", 5)];
    assert_eq!([5, 65].map(|it| first().is_in_maintenance(&permit, at(it))), [true, false]);
}

#[test]
fn a_rename_needs_the_current_approvers_and_keeps_earlier_releases() {
    let renamed = |by| {
        let (mut release, _) = Release::read(&permit(2, 2, 2, "production").release).unwrap();
        let mut content = release.environments.remove("production").unwrap();
        content.renamed_from = Some("production".to_owned());
        release.environments.insert("prod".to_owned(), content);
        let approvals = vec![approval(by, release.digest().unwrap(), "prod", 2)];
        Permit { release: release.text().unwrap(), approvals, ..permit(2, 2, 2, "prod") }
    };
    assert!(renamed(2).judge(Some(&first()), at(2)).is_err());
    let after = renamed(1).judge(Some(&first()), at(2)).unwrap().protection.unwrap();
    assert_eq!(after.environment, "prod");
    let back = permit(1, 1, 1, "prod").judge(Some(&after), at(3)).unwrap();
    assert_eq!(back.document, json!(["production", 1]));
}

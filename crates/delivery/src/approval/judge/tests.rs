use proptest::prelude::*;
use ssh_key::private::Ed25519Keypair;
use ssh_key::public::{KeyData, SkEd25519};
use ssh_key::{Algorithm, LineEnding, PrivateKey, Signature, SigningKey, SshSig};

use super::*;
use crate::approval::{FORMAT, StatementError, sign};

const DAY: u64 = 86_400;

fn at(time: &str) -> Timestamp {
    time.parse().unwrap()
}

fn now() -> Timestamp {
    at("2026-03-02T12:00:00Z")
}

fn key(seed: u8) -> PrivateKey {
    PrivateKey::from(Ed25519Keypair::from_seed(&[seed; 32]))
}

/// A line of the approvers' file; the owner may have options after the name.
fn line(owner: &str, seed: u8) -> String {
    format!("{owner} {}\n", key(seed).public_key().to_openssh().unwrap())
}

/// Ann has the key 1, Bob 2, Eve 3.
fn policy(required: u8) -> Policy {
    policy_of(required, &(line("ann", 1) + &line("bob", 2) + &line("eve", 3)))
}

fn policy_of(required: u8, approvers: &str) -> Policy {
    Policy { required, valid_for_seconds: 7 * DAY, approvers: approvers.to_owned() }
}

fn statement() -> Statement {
    Statement {
        format: FORMAT,
        release: Digest::compute(b""),
        environment: "production".to_owned(),
        principal: None,
        reason: "Seen in acceptance".to_owned(),
        made: at("2026-03-01T12:00:00Z"),
        until: at("2026-03-05T12:00:00Z"),
    }
}

fn by(seed: u8) -> Signed {
    sign(&statement(), &key(seed)).unwrap()
}

fn judge_at(now: Timestamp, policy: &Policy, approvals: &[Signed]) -> Judgement {
    judge(&Digest::compute(b""), "production", &["author".to_owned()], policy, approvals, now)
}

fn names(judgement: &Judgement) -> Vec<&str> {
    judgement.accepted.iter().map(|it| it.principal.as_str()).collect()
}

#[track_caller]
fn check_refused(policy: &Policy, approval: Signed, expected: Refusal) {
    let judgement = judge_at(now(), policy, &[approval]);
    assert_eq!(judgement.accepted, []);
    let [refused] = &judgement.refused[..] else { panic!("{judgement:?}") };
    assert_eq!(refused.why, expected);
}

#[test]
fn enough_approvals_leave_none_missing() {
    let judgement = judge_at(now(), &policy(2), &[by(2), by(1)]);
    assert_eq!(names(&judgement), ["ann", "bob"]);
    assert_eq!(
        (judgement.missing, &judgement.refused[..], &judgement.obstacle),
        (0, &[][..], &None)
    );
    let ann = &judgement.accepted[0];
    assert!(ann.fingerprint.starts_with("SHA256:"), "{ann:?}");
    assert_eq!((ann.reason.as_str(), ann.until), ("Seen in acceptance", statement().until));

    assert_eq!(judge_at(now(), &policy(2), &[by(2)]).missing, 1);
    assert_eq!(judge_at(now(), &policy(0), &[]).missing, 1, "one approval is always required");
}

#[test]
fn an_approval_is_for_one_release_and_one_environment() {
    let release = Digest::compute(b"other");
    let other = Statement { release: release.clone(), ..statement() };
    check_refused(&policy(1), sign(&other, &key(1)).unwrap(), Refusal::OtherRelease { release });
    let environment = "acceptance".to_owned();
    let other = Statement { environment: environment.clone(), ..statement() };
    let refusal = Refusal::OtherEnvironment { environment };
    check_refused(&policy(1), sign(&other, &key(1)).unwrap(), refusal);
}

#[test]
fn an_approval_ends_with_its_statement_its_policy_or_its_key() {
    let end = |policy: &Policy| judge_at(now(), policy, &[by(1)]).accepted[0].until;
    assert_eq!(end(&policy(1)), statement().until);
    let short = Policy { valid_for_seconds: 2 * DAY, ..policy(1) };
    assert_eq!(end(&short), at("2026-03-03T12:00:00Z"));
    let unlimited = Policy { valid_for_seconds: u64::MAX, ..policy(1) };
    assert_eq!(end(&unlimited), statement().until);
    let of_key = policy_of(1, &line("ann valid-before=\"20260304Z\"", 1));
    assert_eq!(end(&of_key), at("2026-03-04T00:00:00Z"));

    let expired = |at| Refusal::Expired { at };
    let day = Policy { valid_for_seconds: DAY, ..policy(1) };
    check_refused(&day, by(1), expired(at("2026-03-02T12:00:00Z")));
    let later = judge_at(statement().until, &policy(1), &[by(1)]);
    assert_eq!(later.refused[0].why, expired(statement().until));
}

#[test]
fn an_approval_may_be_five_minutes_ahead_and_no_more() {
    let made_at = |made| sign(&Statement { made, ..statement() }, &key(1)).unwrap();
    let ahead = made_at(at("2026-03-02T12:05:00Z"));
    assert_eq!(names(&judge_at(now(), &policy(1), &[ahead])), ["ann"]);
    let made = at("2026-03-02T12:05:01Z");
    check_refused(&policy(1), made_at(made), Refusal::Future { made });
}

#[test]
fn only_keys_of_the_file_approve_and_only_as_it_says() {
    check_refused(&policy(1), by(4), Refusal::UnknownKey);
    let ann = |options: &str| policy_of(1, &line(&format!("ann {options}"), 1));
    let not_valid = Refusal::KeyNotValid { line: 1 };
    // It was valid when the approval was made.
    check_refused(&ann("valid-before=\"20260302Z\""), by(1), not_valid.clone());
    // It was not valid then.
    check_refused(&ann("valid-after=\"20260302Z\""), by(1), not_valid);
    let for_git = ann("namespaces=\"git\"");
    check_refused(&for_git, by(1), Refusal::KeyNotForApprovals { line: 1 });
    let anybody = policy_of(1, &line("*", 1));
    let judgement = judge(&Digest::compute(b""), "production", &[], &anybody, &[by(1)], now());
    assert_eq!(judgement.refused[0].why, Refusal::NobodyNamed { line: 1 });
    // One of several lines is enough.
    let twice = policy_of(1, &(line("ann namespaces=\"git\"", 1) + &line("ann", 1)));
    assert_eq!(names(&judge_at(now(), &twice, &[by(1)])), ["ann"]);
}

#[test]
fn a_person_who_is_named_must_have_the_key() {
    let claims = |principal: &str| {
        let principal = Some(principal.to_owned());
        sign(&Statement { principal, ..statement() }, &key(1)).unwrap()
    };
    let policy = policy_of(1, &(line("ann,Anna", 1) + &line("bob", 2)));
    assert_eq!(names(&judge_at(now(), &policy, &[claims("anna")])), ["Anna"]);
    let refusal = Refusal::OtherPrincipal { principal: "bob".to_owned(), line: 1 };
    check_refused(&policy, claims("bob"), refusal);
}

#[test]
fn the_author_approves_with_none_of_their_keys() {
    let approvers = line("Author,ann", 1) + &line("ann", 2) + &line("bob", 3);
    let policy = policy_of(1, &approvers);
    check_refused(&policy, by(1), Refusal::Author);
    check_refused(&policy, by(2), Refusal::Author);
    assert_eq!(names(&judge_at(now(), &policy, &[by(3)])), ["bob"]);
}

#[test]
fn one_person_counts_once_with_the_approval_that_holds_longest() {
    let until = at("2026-03-06T12:00:00Z");
    let renewed = sign(&Statement { until, ..statement() }, &key(2)).unwrap();
    let policy = policy_of(2, &(line("ann", 1) + &line("ann", 2) + &line("bob", 3)));
    let judgement = judge_at(now(), &policy, &[by(1), renewed, by(1)]);
    assert_eq!((names(&judgement), judgement.missing), (vec!["ann"], 1));
    assert_eq!(judgement.accepted[0].until, until);
    assert!(judgement.refused.iter().all(|it| it.why == Refusal::SamePerson));
    assert_eq!(judgement.refused.len(), 2);
}

#[test]
fn a_policy_that_nobody_can_satisfy_says_so() {
    let obstacle = |required, approvers: &str| {
        judge_at(now(), &policy_of(required, approvers), &[]).obstacle.map(|it| it.to_string())
    };
    let two = line("ann", 1) + &line("bob", 2);
    assert_eq!(obstacle(2, &two), None);
    let too_few = "the policy requires more approvals (2) than the approvers file has eligible \
                   approvers (1); authors do not count";
    for third in
        ["author", "cleo namespaces=\"git\"", "cleo valid-before=\"20260101Z\"", "c*", "ann"]
    {
        let approvers = line("ann", 1) + &line(third, 2);
        assert_eq!(obstacle(2, &approvers).as_deref(), Some(too_few), "{third}");
    }
    let unreadable = judge_at(now(), &policy_of(2, "ann\n"), &[by(1)]);
    assert!(matches!(unreadable.obstacle, Some(Obstacle::Approvers(_))));
    assert_eq!((unreadable.accepted, unreadable.missing), (vec![], 2));
}

#[test]
fn a_signature_for_another_purpose_or_text_is_refused() {
    let statement = statement().text().unwrap();
    let signed = |namespace: &str, text: &str| {
        let signature = key(1).sign(namespace, HashAlg::Sha256, text.as_bytes()).unwrap();
        let signature = signature.to_pem(LineEnding::LF).unwrap();
        Signed { statement: statement.clone(), signature }
    };
    let right = signed(NAMESPACE, &statement);
    assert_eq!(names(&judge_at(now(), &policy(1), std::slice::from_ref(&right))), ["ann"]);
    let found = "git".to_owned();
    check_refused(&policy(1), signed("git", &statement), Refusal::SignedForNamespace { found });
    check_refused(&policy(1), signed(NAMESPACE, "other"), Refusal::Signature);
    let signature = right.signature.replace('\n', "\r\n");
    check_refused(&policy(1), Signed { signature, ..right.clone() }, Refusal::Signature);
    let edited = Signed { statement: statement.clone() + " ", ..right };
    check_refused(&policy(1), edited, Refusal::Statement(StatementError::Edited));
}

/// The golden files are what `ssh-keygen -Y sign -n vaultyard-approval -f KEY < statement.json` wrote (OpenSSH 9.2).
#[test]
fn what_ssh_keygen_signs_is_accepted() {
    let statement = include_str!("../golden/statement.json");
    let signatures = [
        include_str!("../golden/ed25519.sig"),
        include_str!("../golden/ecdsa-256.sig"),
        include_str!("../golden/ecdsa-384.sig"),
        include_str!("../golden/rsa-3072.sig"),
    ];
    let signed = |signature: &str| Signed {
        statement: statement.to_owned(),
        signature: signature.to_owned(),
    };
    let policy = policy_of(4, include_str!("../golden/allowed_signers"));
    let judgement = judge_at(now(), &policy, &signatures.map(signed));
    assert_eq!(judgement.refused, []);
    let expected = ["ecdsa-256", "ecdsa-384", "ed25519", "rsa-3072"];
    assert_eq!(names(&judgement), expected.map(|name| format!("{name}@example.com")));
    let without_line_break = signed(signatures[0].trim_end());
    assert_eq!(judge_at(now(), &policy, &[without_line_break]).accepted.len(), 1);
}

/// A hardware key signs the digests of its application and of the text, its flags and its counter (OpenSSH's PROTOCOL.u2f).
#[test]
fn a_hardware_key_approves() {
    /// Signs the bytes as they are.
    fn sign_bytes(key: &impl SigningKey, bytes: &[u8]) -> Signature {
        key.try_sign(bytes).unwrap()
    }
    let public = *key(1).public_key().key_data().ed25519().unwrap();
    let public = KeyData::SkEd25519(SkEd25519::new(public, "ssh:"));
    let statement = statement().text().unwrap();
    let text = SshSig::signed_data(NAMESPACE, HashAlg::Sha512, statement.as_bytes()).unwrap();
    let touched_and_counter = [1, 0, 0, 0, 9];
    let digest = |bytes: &[u8]| HashAlg::Sha256.digest(bytes);
    let message = [&digest(b"ssh:")[..], &touched_and_counter, &digest(&text)].concat();
    let signature = sign_bytes(&key(1), &message);
    let signature = [signature.as_bytes(), &touched_and_counter].concat();
    let signature = Signature::new(Algorithm::SkEd25519, signature).unwrap();
    let signature = SshSig::new(public.clone(), NAMESPACE, HashAlg::Sha512, signature).unwrap();
    let signature = signature.to_pem(LineEnding::LF).unwrap();
    let public = ssh_key::PublicKey::from(public).to_openssh().unwrap();
    let policy = policy_of(1, &format!("ann {public}"));
    assert_eq!(names(&judge_at(now(), &policy, &[Signed { statement, signature }])), ["ann"]);
}

fn config() -> ProptestConfig {
    ProptestConfig {
        cases: 100,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_changed_byte_is_never_accepted(
        in_statement: bool,
        at: prop::sample::Index,
        byte in prop_oneof![b' '..=b'~', Just(b'\n'), Just(b'\r')],
    ) {
        let mut approval = by(1);
        let text = if in_statement { &mut approval.statement } else { &mut approval.signature };
        let mut bytes = text.clone().into_bytes();
        *at.get_mut(&mut bytes) = byte;
        *text = String::from_utf8(bytes).unwrap();
        let is_same = approval == by(1);
        let judgement = judge_at(now(), &policy(1), &[approval]);
        prop_assert_eq!(judgement.accepted.len(), usize::from(is_same));
    }

    #[test]
    fn the_order_of_approvals_changes_nothing_and_nobody_counts_twice(
        given in prop::collection::vec((1u8..6, 0i64..4), 0..6),
        turns in 0usize..6,
    ) {
        let approval = |(seed, days): &(u8, i64)| {
            let until = statement().until + SignedDuration::from_hours(24 * days);
            sign(&Statement { until, ..statement() }, &key(*seed)).unwrap()
        };
        let mut approvals: Vec<_> = given.iter().map(approval).collect();
        // Keys 3 and 4 belong to the same person, and key 5 is not listed.
        let policy = policy_of(3, &(line("ann", 1) + &line("bob", 2) + &line("eve", 3) + &line("eve", 4)));
        let judgement = judge_at(now(), &policy, &approvals);
        let persons: BTreeSet<u8> =
            given.iter().map(|(seed, _)| if *seed == 4 { 3 } else { *seed }).filter(|it| *it < 5).collect();
        prop_assert_eq!(judgement.accepted.len(), persons.len());
        prop_assert_eq!(judgement.refused.len(), given.len() - persons.len());
        let turns = turns.min(approvals.len());
        approvals.rotate_left(turns);
        prop_assert_eq!(&judge_at(now(), &policy, &approvals), &judgement);
        approvals.reverse();
        prop_assert_eq!(&judge_at(now(), &policy, &approvals), &judgement);
    }
}

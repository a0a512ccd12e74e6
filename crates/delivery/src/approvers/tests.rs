use proptest::prelude::*;
use ssh_key::PublicKey;

use super::*;

const ANN: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILM+rvN+ot98qgEN796jTiQfZfG1KaT0PtFDJ/XFSqti";
const BOB: &str = "sk-ssh-ed25519@openssh.com \
    AAAAGnNrLXNzaC1lZDI1NTE5QG9wZW5zc2guY29tAAAAICFo/k5LU8863u66YC9eUO2170QduohPURkQnbLa/dczAAAABHNzaDo=";

fn read(text: &str) -> Vec<Approver> {
    Approvers::read(text).unwrap_or_else(|error| panic!("{text}\n{error}")).keys
}

fn only(text: &str) -> Approver {
    let [only] = <[Approver; 1]>::try_from(read(text)).unwrap();
    only
}

#[track_caller]
fn check_fault(line: &str, expected: &str) {
    let error = Approvers::read(&format!("# Approvers\n{line}\n")).unwrap_err();
    assert_eq!(error.to_string(), format!("the approvers file is invalid at line 2: {expected}"));
}

#[test]
fn lines_are_read_as_openssh_reads_them() {
    let text = format!(
        "# Ours\r\n\r\n  # indented\r\n\
         ann@example.com {ANN}\r\n\tbob@example.com,*@b.example\t{BOB} \
         a \"laptop\"\r\n"
    );
    let keys = read(&text);
    assert_eq!(keys.iter().map(|it| it.line).collect::<Vec<_>>(), [4, 5]);
    assert_eq!(keys[0].key, *ANN.parse::<PublicKey>().unwrap().key_data());
    assert_eq!(keys[1].names, ["bob@example.com"]);
    assert!(keys[1].is_of("any@b.example") && !keys[1].is_of("ann@example.com"));
}

#[test]
fn a_file_may_be_empty() {
    assert_eq!(read(""), []);
    assert_eq!(read("\n# nobody yet"), []);
}

#[test]
fn names_may_stand_in_quotes_with_spaces() {
    let ann = only(&format!("\"Ann Example,ann\" {ANN}"));
    assert_eq!(ann.names, ["Ann Example", "ann"]);
    assert_eq!(only(&format!("ann,\"Ann Example\" {ANN}")).names, ["ann", "Ann Example"]);
}

#[test]
fn capitals_in_names_are_the_same_letters() {
    let ann = only(&format!("Ann@Example.com {ANN}"));
    assert_eq!(ann.names, ["Ann@Example.com"]);
    assert!(ann.is_of("ann@example.COM"));
}

#[test]
fn options_are_read_whatever_their_capitals() {
    let options =
        r#"NameSpaces="git,vaultyard-*,!x",valid-after="20260101",Valid-Before="202602030405utc""#;
    let ann = only(&format!("ann {options} {ANN}"));
    assert!(ann.is_for("vaultyard-approval") && !ann.is_for("x") && !ann.is_for("file"));
    let at = |time: &str| time.parse::<Timestamp>().unwrap();
    assert!(
        ann.has_begun(at("2026-01-01T00:00:00Z")) && !ann.has_begun(at("2025-12-31T23:59:59Z"))
    );
    assert_eq!(ann.valid_before(), Some(at("2026-02-03T04:05:00Z")));
    assert!(ann.has_not_ended(at("2026-02-03T04:05:00Z")));
    assert!(!ann.has_not_ended(at("2026-02-03T04:05:01Z")));
    let ann = only(&format!("ann valid-before=\"20260203040506Z\" {ANN}"));
    assert_eq!(ann.valid_before(), Some(at("2026-02-03T04:05:06Z")));
}

#[test]
fn each_fault_says_what_is_wrong() {
    let unquoted = "the option valid-after needs a value in quotes: valid-after=\"...\"";
    check_fault(&format!("ann valid-after=20260101Z {ANN}"), unquoted);
    check_fault(&format!("ann valid-after {ANN}"), unquoted);
    let unknown = "unknown option \"no-pty\"; the options are namespaces, valid-after and \
                   valid-before, and names must not be separated by spaces";
    check_fault(&format!("ann no-pty {ANN}"), unknown);
    check_fault(
        &format!("*@example.com cert-authority {ANN}"),
        "certificate authorities (cert-authority) are not supported; name the key of each approver",
    );
    for time in ["2026", "20260230Z", "2026-01-01", "202601012460", "+2026010", "20260101T"] {
        check_fault(
            &format!("ann valid-after=\"{time}\" {ANN}"),
            &format!(
                "invalid time {time:?}; use YYYYMMDD, YYYYMMDDHHMM or YYYYMMDDHHMMSS, with Z for UTC"
            ),
        );
    }
    check_fault(
        &format!("ann valid-after=\"20260102\",valid-before=\"20260102\" {ANN}"),
        "valid-before is not later than valid-after, so the key is never valid",
    );
    check_fault(
        &format!("ann namespaces=\"a\",namespaces=\"b\" {ANN}"),
        "the option namespaces is given twice",
    );
    let no_option = "stray comma in the options";
    check_fault(&format!("ann namespaces=\"a\", {ANN}"), no_option);
    check_fault(&format!("ann ,namespaces=\"a\" {ANN}"), no_option);
    check_fault(&format!("ann namespaces=\"a {ANN}"), "unterminated quote");
    check_fault(&format!("\"ann {ANN}"), "unterminated quote");
    check_fault(&format!("ann\u{1b}[2J {ANN}"), "it contains a control character");
    check_fault(
        &format!("\"\" {ANN}"),
        "no principal; start the line with the names of the key's owner, such as ann@example.com",
    );
    let no_key =
        "no key; follow the names with a public key as in a .pub file, such as ssh-ed25519 AAAA...";
    check_fault("ann", no_key);
    check_fault("ann ssh-ed25519", no_key);
}

#[test]
fn damaged_and_unsupported_keys_are_refused() {
    let fault = |key: &str| match Approvers::read(&format!("ann {key}")) {
        Err(ApproversError::Lines(faults)) => faults[0].what.clone(),
        other => panic!("{key}: {other:?}"),
    };
    let damaged =
        [ANN.replace("AAAAC3", "AAAAC4"), ANN.replace("qti", ""), ANN.replace("ssh-", "ssh-x")];
    for key in damaged {
        assert!(matches!(fault(&key), LineFault::DamagedKey { .. }), "{key}");
    }
    let p521 = include_str!("golden/p521.pub");
    assert_eq!(fault(p521), LineFault::KeyType { kind: "ecdsa-sha2-nistp521".to_owned() });
    assert_eq!(fault(include_str!("golden/rsa1024.pub")), LineFault::RsaSize { bits: 1024 });
}

#[test]
fn all_faults_are_said_at_once() {
    let text = format!("ann x,cert-authority ssh-ed25519\nann {ANN}\nbob\n");
    let Err(ApproversError::Lines(faults)) = Approvers::read(&text) else { panic!("{text}") };
    assert_eq!(faults.iter().map(|it| it.line).collect::<Vec<_>>(), [1, 1, 1, 3]);
    let error = Approvers::read(&"#".repeat(MOST_BYTES + 1)).unwrap_err();
    assert_eq!(error, ApproversError::TooLong { bytes: MOST_BYTES + 1 });
}

#[test]
fn a_key_or_a_name_in_common_makes_one_person() {
    let third = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINSoElFleH+nN83FoLqqepJjN+y7Gs5lrn7qXjBqQZyu";
    let persons = |text: &str| read(text).iter().map(|it| it.person).collect::<Vec<_>>();
    assert_eq!(persons(&format!("ann {ANN}\nbob {BOB}\neve {third}")), [0, 1, 2]);
    assert_eq!(persons(&format!("ann {ANN}\nbob {BOB}\nann2 {ANN} laptop")), [0, 1, 0]);
    assert_eq!(persons(&format!("ann {ANN}\nbob {BOB}\nANN {third}")), [0, 1, 0]);
    assert_eq!(persons(&format!("ann {ANN}\nbob {BOB}\nbob,ann {third}")), [0, 0, 0]);
}

#[test]
fn a_key_leads_to_the_name_of_its_owner() {
    let approvers = Approvers::read(&format!("*@example.com {ANN}\nann,anna {ANN}")).unwrap();
    let key = |text: &str| text.parse::<PublicKey>().unwrap();
    assert_eq!(approvers.name_of(key(ANN).key_data()), Some("ann"));
    assert_eq!(approvers.name_of(key(BOB).key_data()), None);
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 500,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_text_makes_the_reader_panic(
        parts in prop::collection::vec(
            prop_oneof![
                Just(ANN.to_owned()),
                Just(BOB.to_owned()),
                Just("valid-after=\"20260101\"".to_owned()),
                "namespaces=|cert-authority|ssh-rsa AAAA|valid-before=\"[0-9Zé]{0,15}\"",
                "[ ,\"\\\\=*?!#é\t\r\n]",
                "\\PC{0,6}",
            ],
            0..12,
        ),
    ) {
        let text = parts.concat();
        if let Ok(approvers) = Approvers::read(&text) {
            prop_assert!(approvers.keys.iter().all(|it| it.person < approvers.keys.len()));
        }
    }
}

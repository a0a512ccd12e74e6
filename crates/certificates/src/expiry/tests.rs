use super::Replacement::{Automatic, Rotation, Supplied};
use super::*;
use crate::acme::pace::renewed_at;

const START: Timestamp = Timestamp::UNIX_EPOCH;

fn pem(year: i32) -> String {
    let mut params = rcgen::CertificateParams::default();
    params.not_after = rcgen::date_time_ymd(year, 1, 1);
    params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem()
}

fn certificate(lifetime: SignedDuration, is_ca: bool) -> Certificate {
    let any = Certificate::from_pem(pem(2030).as_bytes()).unwrap();
    Certificate { not_before: START, not_after: START + lifetime, is_ca, ..any }
}

#[test]
fn the_notice_depends_on_the_lifetime_and_on_how_a_certificate_is_replaced() {
    for (replacement, lifetime, is_ca, notice) in [
        (Automatic, 30, false, 5),
        (Automatic, 6, false, 1),
        (Supplied, 2, false, 3),
        (Supplied, 90, false, 15),
        (Supplied, 398, false, 30),
        (Supplied, 90, true, 30),
        (Rotation, 1_827, true, 90),
    ] {
        let expiry = Expiry::new("x", replacement, &certificate(days(lifetime), is_ca));
        assert_eq!(expiry.warning(), START + days(lifetime - notice), "{replacement:?} {lifetime}");
    }
}

#[test]
fn a_certificate_that_is_renewed_on_schedule_causes_no_warning() {
    for (seconds, delivery) in [(33, 10), (660, 120), (3_900, 120), (576_000, 3_600)] {
        let leaf = certificate(SignedDuration::from_secs(seconds), false);
        let served = renew::renewal(START, leaf.not_after) + SignedDuration::from_secs(delivery);
        let all = [Expiry::new("vault-0", Automatic, &leaf)];
        assert_eq!(warning(&all, served), None, "{seconds}");
        let late = warning(&all, leaf.not_after + SignedDuration::from_secs(1)).unwrap();
        assert!(late.stuck && late.reason.contains("expired at"), "{late:?}");
    }
}

#[test]
fn a_late_renewal_window_of_an_acme_server_causes_no_warning() {
    let leaf = certificate(days(90), false);
    let renewed = renewed_at(&leaf, Some((START + days(85), START + days(89))), 1.0);
    assert_eq!(warning(&[Expiry::new("public", Automatic, &leaf)], renewed + days(1)), None);
}

#[test]
fn a_supplied_chain_expires_with_its_earliest_certificate() {
    let chain = pem(2040) + &pem(2035);
    let end = |replacement| Expiry::from_pem("x", replacement, chain.as_bytes()).unwrap().not_after;
    assert_eq!(end(Supplied).to_string(), "2035-01-01T00:00:00Z");
    assert_eq!(end(Rotation).to_string(), "2040-01-01T00:00:00Z");
    assert_eq!(Expiry::from_pem("x", Supplied, b"not PEM"), None);
}

#[test]
fn a_renewed_certificate_that_is_not_served_is_overdue() {
    let renewed = Expiry::new("vault-0", Automatic, &certificate(days(30), false));
    let stale = renewed.served_until(START + days(4));
    assert_eq!(
        warning(&[stale], START).unwrap().reason,
        "the certificate \"vault-0\" expires at 1970-01-05T00:00:00Z: its renewal is overdue"
    );
}

#[test]
fn an_expiring_ca_is_reported_in_place_of_the_leaves_that_expire_with_it() {
    let (ca, leaf) = (certificate(days(2), true), certificate(days(2), false));
    let all = [
        Expiry::new("vault-0", Automatic, &leaf),
        Expiry::new("public", Supplied, &leaf),
        Expiry::new("ca", Rotation, &ca),
        Expiry::new("servers-ca", Rotation, &ca),
    ];
    let Waiting { reason, stuck } = warning(&all, START + SignedDuration::from_hours(47)).unwrap();
    assert!(!stuck);
    assert_eq!(
        reason,
        "the certificate \"ca\" expires at 1970-01-03T00:00:00Z (also due: servers-ca): run `vaultyard certificates \
         rotate-ca`; the certificate \"public\" expires at 1970-01-03T00:00:00Z: replace it"
    );
}

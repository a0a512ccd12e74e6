//! Builds and signs certificates. No I/O.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyIdMethod, KeyPair, KeyUsagePurpose, SanType, SerialNumber, SigningKey,
};
use rustls_pki_types::CertificateDer;
use vaultyard_model::DnsName;
use vaultyard_model::port::clock::Random;

use crate::inspect::{self, InspectError};
use crate::supplied;
use crate::wanted::{Usage, Wanted};

/// The tolerated clock skew. Certificates are backdated by this much.
const CLOCK_SKEW: Duration = Duration::from_secs(5 * 60);

/// The position of the issuer in a `TBSCertificate` (RFC 5280, section 4.1).
const ISSUER_FIELD: usize = 3;

/// A CA's key, with the name and key identifier that its certificates refer to.
pub(crate) struct Signer {
    issuer: rcgen::Issuer<'static, KeyPair>,
    /// The CA's subject in DER. Clients compare it with a certificate's issuer byte for byte.
    subject: Vec<u8>,
}

impl Signer {
    pub(crate) fn new(certificate: &[u8], key: KeyPair) -> Result<Self, InspectError> {
        let (subject, id) = inspect::identity(certificate)?;
        let mut params = CertificateParams::default();
        params.key_identifier_method = id.map_or(KeyIdMethod::Sha256, KeyIdMethod::PreSpecified);
        Ok(Self { issuer: rcgen::Issuer::new(params, key), subject })
    }

    pub(crate) fn key(&self) -> &KeyPair {
        self.issuer.key()
    }

    /// Issues a certificate for `key`, in PEM.
    pub(crate) fn sign(
        &self,
        params: &CertificateParams,
        key: &KeyPair,
    ) -> Result<String, rcgen::Error> {
        let draft = params.signed_by(key, &self.issuer)?;
        let der = with_name(draft.der(), ISSUER_FIELD, &self.subject, self.key())?;
        Ok(supplied::encode([&CertificateDer::from(der)]))
    }
}

/// Replaces the name at `position` in a certificate or request, and signs it again. rcgen holds one value per attribute,
/// so it cannot write a name such as Active Directory's `DC=com, DC=example, CN=CA`.
pub(crate) fn with_name(
    signed: &[u8],
    position: usize,
    name: &[u8],
    key: &KeyPair,
) -> Result<Vec<u8>, rcgen::Error> {
    let invalid = || rcgen::Error::CouldNotParseCertificate;
    let fields = |der: &[u8]| {
        let read = yasna::parse_der(der, |all| all.collect_sequence_of(|field| field.read_der()));
        read.map_err(|_| invalid())
    };
    let [body, algorithm, _] = <[_; 3]>::try_from(fields(signed)?).map_err(|_| invalid())?;
    let mut body = fields(&body)?;
    name.clone_into(body.get_mut(position).ok_or_else(invalid)?);
    let body = sequence(&body);
    let bytes = key.sign(&body)?;
    let signature = yasna::construct_der(|it| it.write_bitvec_bytes(&bytes, bytes.len() * 8));
    Ok(sequence(&[body, algorithm, signature]))
}

/// Encodes a SEQUENCE of fields that are already in DER.
pub(crate) fn sequence(fields: &[Vec<u8>]) -> Vec<u8> {
    yasna::construct_der(|writer| {
        writer.write_sequence(|all| fields.iter().for_each(|field| all.next().write_der(field)));
    })
}

/// Returns how far to backdate a certificate: at most a tenth of its lifetime, so that a new one is never already due.
pub(crate) fn backdating(lifetime: Duration) -> Duration {
    CLOCK_SKEW.min(lifetime / 10)
}

/// A certificate's validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) not_before: Timestamp,
    pub(crate) not_after: Timestamp,
}

impl Validity {
    /// Returns a period of `lifetime` from `now`, capped at `end`, the issuer's expiry.
    pub(crate) fn new(now: Timestamp, lifetime: Duration, end: Timestamp) -> Self {
        let not_before = now.checked_sub(signed(backdating(lifetime))).unwrap_or(Timestamp::MIN);
        let not_after = now.checked_add(signed(lifetime)).unwrap_or(Timestamp::MAX);
        Self { not_before, not_after: not_after.min(end) }
    }
}

fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::try_from(duration).unwrap_or(SignedDuration::MAX)
}

/// Returns 128 random bits, which RFC 5280 allows (section 4.1.2.2: positive, at most 20 bytes).
pub(crate) fn serial(random: &dyn Random) -> Result<SerialNumber, String> {
    let mut bytes = [0; 16];
    random.fill(&mut bytes)?;
    Ok(SerialNumber::from(bytes.to_vec()))
}

/// Returns the parameters of a CA with a path length limit of `below`, restricted to `usage` if given.
pub(crate) fn authority(
    common_name: &str,
    below: u8,
    usage: Option<Usage>,
    validity: Validity,
    serial: SerialNumber,
) -> CertificateParams {
    let mut params = common(common_name, validity, serial);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(below));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.extended_key_usages = usage.map(purpose).into_iter().collect();
    params
}

/// Returns the parameters of a leaf. Key agreement and encipherment are omitted, because in TLS 1.3 and the ECDHE
/// suites of TLS 1.2 the key only signs.
pub(crate) fn leaf(
    wanted: &Wanted,
    validity: Validity,
    serial: SerialNumber,
) -> Result<CertificateParams, rcgen::Error> {
    let mut params = common(&wanted.common_name, validity, serial);
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![purpose(wanted.usage)];
    // Deduplicate as `Wanted::sans` does. A leaf with a duplicate name would never match and be reissued forever.
    let names: BTreeSet<&str> = wanted.dns_names.iter().map(DnsName::as_str).collect();
    for name in names {
        params.subject_alt_names.push(SanType::DnsName(name.try_into()?));
    }
    let addresses: BTreeSet<IpAddr> = wanted.addresses.iter().copied().collect();
    params.subject_alt_names.extend(addresses.into_iter().map(SanType::IpAddress));
    Ok(params)
}

fn common(common_name: &str, validity: Validity, serial: SerialNumber) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "Vaultyard");
    params.distinguished_name.push(DnType::CommonName, common_name);
    let epoch = rcgen::date_time_ymd(1970, 1, 1);
    params.not_before = epoch + since_epoch(validity.not_before);
    params.not_after = epoch + since_epoch(validity.not_after);
    params.serial_number = Some(serial);
    params.use_authority_key_identifier_extension = true;
    params
}

/// Truncates to whole seconds, as certificates do. Times before 1970 are clamped to 1970.
fn since_epoch(moment: Timestamp) -> Duration {
    Duration::from_secs(u64::try_from(moment.as_second()).unwrap_or(0))
}

fn purpose(usage: Usage) -> ExtendedKeyUsagePurpose {
    match usage {
        Usage::Server => ExtendedKeyUsagePurpose::ServerAuth,
        Usage::Client => ExtendedKeyUsagePurpose::ClientAuth,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_backdated_and_expires_no_later_than_its_issuer() {
        let now = Timestamp::from_second(1_800_000_000).unwrap();
        let hour = SignedDuration::from_hours(1);
        let validity = Validity::new(now, Duration::from_secs(7_200), now + hour);
        assert_eq!(validity.not_before, now - SignedDuration::from_mins(5));
        assert_eq!(validity.not_after, now + hour);
    }

    #[test]
    fn a_short_lived_certificate_is_not_due_when_issued() {
        let now = Timestamp::from_second(1_800_000_000).unwrap();
        for seconds in [2, 30, 600, 86_400] {
            let validity = Validity::new(now, Duration::from_secs(seconds), Timestamp::MAX);
            let at = crate::renew::renewal(validity.not_before, validity.not_after);
            assert!(at > now, "{seconds}");
        }
    }

    #[test]
    fn no_timestamp_or_lifetime_overflows() {
        for now in [Timestamp::MIN, Timestamp::UNIX_EPOCH, Timestamp::MAX] {
            let validity = Validity::new(now, Duration::MAX, Timestamp::MAX);
            let _ = common("x", validity, SerialNumber::from(1));
        }
    }
}

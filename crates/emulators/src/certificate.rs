//! A certificate for a test server, issued by its own CA.

use std::net::IpAddr;
use std::path::Path;

use rcgen::{BasicConstraints, CertificateParams, DistinguishedName, IsCa, Issuer, KeyPair};

/// Writes `ca.pem`, `tls.pem` and `tls.key` into the directory.
pub(crate) fn write(folder: &Path, ip: IpAddr) {
    let path = |name: &str| folder.join(name);
    let ca_key = KeyPair::generate().unwrap();
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    std::fs::write(path("ca.pem"), ca.self_signed(&ca_key).unwrap().pem()).unwrap();
    let key = KeyPair::generate().unwrap();
    let mut leaf = CertificateParams::new([ip.to_string()]).unwrap();
    // By default both have the same name, and OpenSSL takes the leaf for its own issuer.
    leaf.distinguished_name = DistinguishedName::new();
    let leaf = leaf.signed_by(&key, &Issuer::from_params(&ca, &ca_key)).unwrap();
    std::fs::write(path("tls.pem"), leaf.pem()).unwrap();
    std::fs::write(path("tls.key"), key.serialize_pem()).unwrap();
}

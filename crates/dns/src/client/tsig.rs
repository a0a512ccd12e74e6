//! Signs requests and verifies responses with a shared key (TSIG, RFC 8945). No I/O.
//!
//! hickory-proto builds the data to sign. Its own signer is not used, because it rejects three of the algorithms of
//! `nsupdate` and unsigned messages within a transfer.

use std::fmt;
use std::sync::Arc;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac as lc;
use hickory_proto::ProtoError;
use hickory_proto::op::Message;
use hickory_proto::rr::Name;
use hickory_proto::rr::rdata::tsig::{
    TSIG, TsigAlgorithm, TsigError, make_tsig_record, message_tbs, signed_bitmessage_to_buf,
};
use hmac::{Hmac, KeyInit, Mac};
use vaultyard_model::port::clock::Clock;
use zeroize::Zeroizing;

use super::wire;

/// The tolerated clock skew with the server, in seconds.
const FUDGE: u16 = 300;
/// The maximum number of consecutive unsigned messages in a transfer (section 5.3.1).
const MAX_UNSIGNED: usize = 99;

/// The hash function of a key's HMAC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Algorithm {
    Md5,
    Sha1,
    Sha224,
    Sha256,
    Sha384,
    Sha512,
}

impl Algorithm {
    fn on_the_wire(self) -> TsigAlgorithm {
        match self {
            Self::Md5 => TsigAlgorithm::HmacMd5,
            Self::Sha1 => TsigAlgorithm::HmacSha1,
            Self::Sha224 => TsigAlgorithm::HmacSha224,
            Self::Sha256 => TsigAlgorithm::HmacSha256,
            Self::Sha384 => TsigAlgorithm::HmacSha384,
            Self::Sha512 => TsigAlgorithm::HmacSha512,
        }
    }
}

/// A TSIG key. It is displayed as its name and algorithm.
#[derive(Clone)]
pub struct Key {
    pub(super) name: Name,
    pub(super) algorithm: Algorithm,
    pub(super) secret: Zeroizing<Vec<u8>>,
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let algorithm = wire::plain(&self.algorithm.on_the_wire().to_name());
        let algorithm = algorithm.split('.').next().unwrap_or_default();
        write!(f, "{} ({algorithm})", wire::plain(&self.name))
    }
}

impl Key {
    fn mac(&self, data: &[u8]) -> Result<Vec<u8>, ProtoError> {
        let algorithm = match self.algorithm {
            Algorithm::Md5 => {
                let mac = Hmac::<md5::Md5>::new_from_slice(&self.secret);
                let mac = mac.map_err(|error| ProtoError::from(error.to_string()))?;
                return Ok(mac.chain_update(data).finalize().into_bytes().to_vec());
            }
            Algorithm::Sha1 => lc::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
            Algorithm::Sha224 => lc::HMAC_SHA224,
            Algorithm::Sha256 => lc::HMAC_SHA256,
            Algorithm::Sha384 => lc::HMAC_SHA384,
            Algorithm::Sha512 => lc::HMAC_SHA512,
        };
        Ok(lc::sign(&lc::Key::new(algorithm, &self.secret), data).as_ref().to_vec())
    }
}

/// A key, and the clock that dates its signatures.
#[derive(Clone)]
pub struct Signer {
    /// The key that the server shares.
    pub key: Key,
    /// The source of the signing time.
    pub clock: Arc<dyn Clock>,
}

impl Signer {
    /// Signs a request, and returns the verifier for its responses.
    pub(super) fn sign(&self, message: &mut Message) -> Result<Verifier, ProtoError> {
        let (key, id) = (&self.key, message.metadata.id);
        let time = u64::try_from(self.clock.now().as_second()).unwrap_or_default();
        let algorithm = key.algorithm.on_the_wire();
        let tsig = TSIG::new(algorithm, time, FUDGE, Vec::new(), id, None, Vec::new());
        let mac = key.mac(&message_tbs(&*message, &tsig, &key.name)?)?;
        let pending = prefixed(&mac);
        message.set_signature(Box::new(make_tsig_record(key.name.clone(), tsig.set_mac(mac))));
        Ok(Verifier { key: key.clone(), time, pending, unsigned: 0, is_first: true })
    }

    /// Returns the cause and the remedy if the response rejects the request's signature (section 5.2).
    pub(super) fn rejection(&self, response: &Message) -> Option<String> {
        let key = &self.key;
        Some(match response.signature()?.data.error? {
            TsigError::BadKey => format!(
                "it has no TSIG key {key}, or none for this zone; check the key's name and algorithm"
            ),
            TsigError::BadSig => {
                format!(
                    "its TSIG key {key} has another secret; correct the key file and restart Vaultyard"
                )
            }
            TsigError::BadTime => format!(
                "its clock differs from this machine's by more than {FUDGE} seconds; synchronise both clocks"
            ),
            other => format!("TSIG error {} for the key {key}", u16::from(other)),
        })
    }
}

/// Verifies the responses to one signed request, in order.
pub(super) struct Verifier {
    key: Key,
    /// The time at which the request was signed.
    time: u64,
    /// The data that the next signature covers first: the previous MAC, and the unsigned messages since.
    pending: Vec<u8>,
    /// The number of those messages.
    unsigned: usize,
    is_first: bool,
}

impl Verifier {
    /// Verifies the next message, whose encoding is `bytes`. An unsigned one is verified by the next signature.
    pub(super) fn verify(&mut self, message: &Message, bytes: &[u8]) -> Result<(), ProtoError> {
        if message.signature().is_none() {
            self.unsigned += 1;
            if self.is_first || self.unsigned > MAX_UNSIGNED {
                return Err("it is not signed".into());
            }
            self.pending.extend_from_slice(bytes);
            return Ok(());
        }
        let (signed, record) = signed_bitmessage_to_buf(bytes, None, self.is_first)?;
        self.pending.extend(signed);
        let mac = self.key.mac(&self.pending)?;
        if verify_slices_are_equal(&mac, &record.data.mac).is_err() {
            return Err("its signature is wrong".into());
        }
        if self.is_first && record.data.time.abs_diff(self.time) > u64::from(FUDGE) {
            return Err("its signature is outdated".into());
        }
        (self.pending, self.unsigned, self.is_first) = (prefixed(&mac), 0, false);
        Ok(())
    }

    /// Fails unless a signature covers every message so far.
    pub(super) fn finish(&self) -> Result<(), ProtoError> {
        if self.unsigned == 0 { Ok(()) } else { Err("its last message is not signed".into()) }
    }
}

/// Returns a MAC with its length in front, as the next signature covers it (section 4.3.1).
fn prefixed(mac: &[u8]) -> Vec<u8> {
    [&u16::try_from(mac.len()).unwrap_or(u16::MAX).to_be_bytes(), mac].concat()
}

#[cfg(test)]
mod tests;

//! Tests of signed transfers. The digests follow RFC 8945, sections 4.3 and 5.3.1.

use hickory_proto::op::OpCode;
use jiff::Timestamp;
use vaultyard_testkit::fixed::FixedClock;

use super::*;
use crate::client::key_file;

const TIME: u32 = 1_800_000_000;

/// Verifies a transfer with one message per letter: `s` is signed, `u` unsigned, and `x` unsigned and altered on its way.
fn transfer(messages: &str) -> Result<(), String> {
    let key = key_file::parse("hmac-sha256:key:c2VjcmV0").unwrap();
    let clock = Arc::new(FixedClock::new(Timestamp::from_second(TIME.into()).unwrap()));
    let mut request = Message::query();
    let mut verifier = Signer { key: key.clone(), clock }.sign(&mut request).unwrap();
    let (id, mac) = (request.metadata.id, &request.signature().unwrap().data.mac);
    let mut digest = [&[0, 32], &mac[..]].concat();
    for (number, letter) in messages.chars().enumerate() {
        let mut message = Message::response(id, OpCode::Query);
        digest.extend(message.to_vec().unwrap());
        message.metadata.authoritative = letter == 'x';
        if letter == 's' {
            let timers = [&[0, 0], &TIME.to_be_bytes()[..], &FUDGE.to_be_bytes()].concat();
            let names = b"\x03key\0\0\xff\0\0\0\0\x0bhmac-sha256\0";
            digest.extend(if number == 0 {
                [names, &timers[..], &[0; 4]].concat()
            } else {
                timers
            });
            let mac = key.mac(&digest).unwrap();
            digest = [&[0, 32], &mac[..]].concat();
            let algorithm = TsigAlgorithm::HmacSha256;
            let tsig = TSIG::new(algorithm, TIME.into(), FUDGE, mac, id, None, Vec::new());
            message.set_signature(Box::new(make_tsig_record(key.name.clone(), tsig)));
        }
        verifier.verify(&message, &message.to_vec().unwrap()).map_err(|it| it.to_string())?;
    }
    verifier.finish().map_err(|it| it.to_string())
}

#[test]
fn up_to_99_unsigned_messages_between_signed_ones_are_accepted() {
    for messages in ["s", "sss", "suusus", &format!("s{0}s{0}s", "u".repeat(99))] {
        assert_eq!(transfer(messages), Ok(()), "{messages}");
    }
}

#[test]
fn a_message_that_no_signature_covers_is_rejected() {
    for (messages, why) in [
        ("us", "it is not signed"),
        ("ssu", "its last message is not signed"),
        ("suxus", "its signature is wrong"),
        (&format!("s{}s", "u".repeat(100)), "it is not signed"),
    ] {
        assert!(transfer(messages).unwrap_err().contains(why), "{messages}");
    }
}

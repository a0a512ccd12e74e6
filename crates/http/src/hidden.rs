//! Deserialises secrets from JSON.

use serde::{Deserialize, Deserializer};
use zeroize::Zeroizing;

/// A string that is zeroised on drop.
#[derive(Default)]
pub struct Hidden(pub Zeroizing<String>);

impl<'de> Deserialize<'de> for Hidden {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| Self(Zeroizing::new(text)))
    }
}

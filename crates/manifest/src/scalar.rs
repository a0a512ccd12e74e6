//! Typed string values in a document.

use std::borrow::Cow;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::format::Readable;

/// A string that is validated against the format of `T` before use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FormattedString<T> {
    text: String,
    form: PhantomData<T>,
}

/// A string that does not match its format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Misread {
    pub(crate) text: String,
    pub(crate) allowed: String,
}

impl<T: Readable> FormattedString<T> {
    /// Wraps the text without validation, for defaults.
    pub(crate) fn new(text: &str) -> Self {
        Self { text: text.to_owned(), form: PhantomData }
    }

    /// Parses the value.
    pub(crate) fn value(&self) -> Result<T, Misread> {
        let allowed = || T::FORMAT.described().to_owned();
        T::read(&self.text).map_err(|_| Misread { text: self.text.clone(), allowed: allowed() })
    }
}

impl<T> Serialize for FormattedString<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de, T: Readable> Deserialize<'de> for FormattedString<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| Self { text, form: PhantomData })
    }
}

impl<T: Readable> JsonSchema for FormattedString<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        T::FORMAT.name().into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        schemars::json_schema!({ "type": "string", "x-vaultyard-format": T::FORMAT.name() })
    }
}

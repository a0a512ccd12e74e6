//! A JSON field that is read tolerantly and written as part of a merge patch (RFC 7396).

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A field whose deserialisation never fails, so that it cannot make its siblings unreadable.
///
/// Declare it with `#[serde(default, skip_serializing_if = "Field::is_absent")]`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Field<T> {
    /// The value is `null`. A patch removes the field.
    Null,
    /// The value has the expected type.
    Valid(T),
    /// The value is incomplete or has another type.
    Malformed(Value),
    /// The field is missing. A patch leaves it unchanged.
    #[default]
    #[serde(skip)]
    Absent,
}

impl<T> Field<T> {
    /// Returns the value if it is valid.
    pub fn get(&self) -> Option<&T> {
        if let Self::Valid(value) = self { Some(value) } else { None }
    }

    /// Consumes the field and returns the value if it is valid.
    pub fn into_option(self) -> Option<T> {
        if let Self::Valid(value) = self { Some(value) } else { None }
    }

    /// Returns whether there is a value other than `null`, valid or not.
    pub fn is_set(&self) -> bool {
        matches!(self, Self::Valid(_) | Self::Malformed(_))
    }

    pub(super) fn is_absent(&self) -> bool {
        matches!(self, Self::Absent)
    }
}

impl<T: Serialize> Field<T> {
    /// Reads the value as a type with fewer fields, which can succeed even if the value is malformed as a `T`.
    pub fn project<Part: DeserializeOwned>(&self) -> Option<Part> {
        serde_json::to_value(self).and_then(serde_json::from_value).ok()
    }
}

impl<T> From<Option<T>> for Field<T> {
    /// Converts `None` to [`Field::Null`].
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Self::Valid)
    }
}

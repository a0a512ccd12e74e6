//! Converts validated `Pipeline` and `Verification` documents to the model.

mod pipeline;
mod verification;

use crate::format::Readable;
use crate::scalar::{FormattedString, Misread};

pub(crate) use pipeline::pipeline;
pub(crate) use verification::verification;

fn optional<T: Readable>(written: &Option<FormattedString<T>>) -> Result<Option<T>, Misread> {
    written.as_ref().map(FormattedString::value).transpose()
}

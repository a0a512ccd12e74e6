//! Converts validated `Pipeline` and `Verification` documents to the model.

mod pipeline;
mod verification;

use crate::format::Readable;
use crate::scalar::{Misread, Written};

pub(crate) use pipeline::pipeline;
pub(crate) use verification::verification;

fn optional<T: Readable>(written: &Option<Written<T>>) -> Result<Option<T>, Misread> {
    written.as_ref().map(Written::value).transpose()
}

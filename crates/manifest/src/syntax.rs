//! The YAML reader and the spelling suggestions, for documents that other crates validate.

use crate::encoding::{Decoded, Encoding};
use crate::finding::Findings;
use crate::source::Source;
use crate::yaml::{self, Read};

pub use crate::finding::At;
pub use crate::node::{Entry, Node, Scalar, Value};
pub use crate::spelling::{did_you_mean, nearest};

/// Parses the non-empty documents of a file of at most `limit` bytes. `file` is used only to label findings.
///
/// # Errors
/// Fails on invalid YAML, duplicate keys, tags or merge keys, or if the file exceeds a limit.
pub fn documents(file: &str, content: &[u8], limit: usize) -> Result<Vec<Node>, Findings> {
    let Decoded { bytes, broken } = Encoding::detect(content).read(content);
    let source = Source::limited(file, &bytes, broken, limit)?;
    let Read { documents, findings } = yaml::read(&source)?;
    if findings.is_empty() { Ok(documents) } else { Err(Findings::new(findings)) }
}

//! Redacts the collected files, limits their size and packs them.

use std::io;

use flate2::Compression;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use serde::Serialize;
use serde_json::json;
use vaultyard_runtime::redact::Redactor;

use super::{Content, Entry, FILE_LIMIT};

/// The size limit of all files together, before compression.
const TOTAL_LIMIT: usize = 64 << 20;

/// A file that is not in a bundle.
#[derive(Debug, Serialize)]
pub struct Missing {
    /// The path that it would have had.
    pub file: String,
    /// Why it is missing, without secrets.
    pub reason: String,
}

/// Returns a gzipped tar archive of the entries and a `manifest.json`. Earlier entries have priority if space runs out.
pub(super) fn pack(entries: Vec<Entry>, now: Timestamp) -> io::Result<(Vec<u8>, Vec<Missing>)> {
    let redactor = Redactor::for_documents(entries.iter().filter_map(|it| match &it.content {
        Ok(Content::Document(document)) => Some(document),
        _ => None,
    }));
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    let mut append = |path: &str, text: &str| {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(vaultyard_durable::PRIVATE);
        header.set_mtime(now.as_second().try_into().unwrap_or_default());
        header.set_uid(0);
        header.set_gid(0);
        archive.append_data(&mut header, format!("vaultyard-support/{path}"), text.as_bytes())
    };
    let (mut files, mut missing, mut room) = (Vec::new(), Vec::new(), TOTAL_LIMIT);
    for Entry { path, content } in entries {
        let text = content.map_err(|reason| redactor.text(&reason));
        match text.and_then(|content| render(content, &redactor, room)) {
            Ok(text) => {
                append(&path, &text)?;
                room -= text.len();
                files.push(path);
            }
            Err(reason) => missing.push(Missing { file: path, reason }),
        }
    }
    let manifest = json!({"created": now.to_string(), "files": files, "missing": missing});
    append("manifest.json", &format!("{manifest:#}\n"))?;
    Ok((archive.into_inner()?.finish()?, missing))
}

/// Returns the redacted text of a file, if it fits in `room` bytes.
fn render(content: Content, redactor: &Redactor, room: usize) -> Result<String, String> {
    let text = match content {
        Content::Document(value) | Content::Json(value) => format!("{:#}\n", redactor.json(value)),
        Content::Lines(text) => last_lines(&redactor.lines(&text), FILE_LIMIT).to_owned(),
    };
    match text.len() {
        size if size > FILE_LIMIT => Err(format!("it is larger than {} MiB", FILE_LIMIT >> 20)),
        size if size > room => Err(format!("the bundle has reached {} MiB", TOTAL_LIMIT >> 20)),
        _ => Ok(text),
    }
}

/// Returns the last whole lines that fit in `limit` bytes. A partial line could start in the middle of a secret, where
/// it is no longer recognisable.
pub(super) fn last_lines(text: &str, limit: usize) -> &str {
    let Some(excess) = text.len().checked_sub(limit + 1) else { return text };
    let end_of_line = text.as_bytes()[excess..].iter().position(|byte| *byte == b'\n');
    end_of_line.map_or("", |at| &text[excess + at + 1..])
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::io::Read;

    use super::*;

    fn unpack(bytes: &[u8]) -> BTreeMap<String, String> {
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(bytes));
        let read = |mut file: tar::Entry<'_, _>| {
            let mut text = String::new();
            file.read_to_string(&mut text).unwrap();
            (file.path().unwrap().file_name().unwrap().to_str().unwrap().to_owned(), text)
        };
        archive.entries().unwrap().map(Result::unwrap).map(read).collect()
    }

    #[test]
    fn failed_and_oversized_sources_are_listed_without_secrets() {
        let entries = [
            ("status.json", Err("cannot reach https://ann:hunter2@example.com")),
            ("large.json", Ok(Content::json(vec![0; FILE_LIMIT / 4]))),
            ("server.log", Ok(Content::Lines("started\n".to_owned()))),
        ];
        let entries = entries.map(|(path, content)| Entry::new(path, content)).into();
        let files = unpack(&pack(entries, Timestamp::UNIX_EPOCH).unwrap().0);
        assert_eq!(files.keys().collect::<Vec<_>>(), ["manifest.json", "server.log"]);
        let manifest: serde_json::Value = serde_json::from_str(&files["manifest.json"]).unwrap();
        let missing = json!([
            {"file": "status.json", "reason": "cannot reach https://[redacted]@example.com"},
            {"file": "large.json", "reason": "it is larger than 1 MiB"},
        ]);
        assert_eq!(manifest["missing"], missing);
    }

    #[test]
    fn a_file_that_does_not_fit_in_the_bundle_is_left_out() {
        let log = |room| render(Content::Lines("one\n".to_owned()), &Redactor::default(), room);
        assert_eq!(log(4).unwrap(), "one\n");
        assert_eq!(log(3).unwrap_err(), "the bundle has reached 64 MiB");
    }

    #[test]
    fn a_long_log_keeps_its_last_whole_lines() {
        let kept = [8, 7, 4, 3].map(|limit| last_lines("één\ntwo\n", limit));
        assert_eq!(kept, ["two\n", "two\n", "two\n", ""]);
        assert_eq!(last_lines("one\ntwo\n", 8), "one\ntwo\n");
    }
}

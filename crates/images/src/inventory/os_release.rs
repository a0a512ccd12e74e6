//! Identifies an image's distribution (`os-release(5)`).

use std::io::{self, BufRead};

use super::lines::each_line;

/// Returns `ID` and `VERSION_ID`. Rolling distributions have no version.
pub(super) fn read(input: &mut impl BufRead) -> io::Result<Option<(String, String)>> {
    let (mut id, mut version) = (String::new(), String::new());
    each_line(input, |line| {
        let Some((key, value)) = line.split_once('=') else { return };
        let value = value.trim().trim_matches(['"', '\'']);
        match key.trim() {
            "ID" => value.clone_into(&mut id),
            "VERSION_ID" => value.clone_into(&mut version),
            _ => {}
        }
    })?;
    Ok((!id.is_empty()).then_some((id, version)))
}

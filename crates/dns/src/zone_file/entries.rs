//! Splits a zone file into entries: lines without comments, joined within parentheses.

/// A record or a directive.
pub(super) struct Entry<'a> {
    /// Whether it starts with white space, so that the previous record's name applies.
    pub(super) is_indented: bool,
    /// Its words, with their quotes and escapes.
    pub(super) words: Vec<&'a str>,
}

/// Returns each entry with the number of its first line, or an error with the number of its line.
pub(super) fn entries(text: &str) -> impl Iterator<Item = (usize, Result<Entry<'_>, String>)> {
    let mut lines = (1..).zip(text.lines());
    std::iter::from_fn(move || {
        let (mut start, mut depth) = (0, 0);
        let mut entry = Entry { is_indented: false, words: Vec::new() };
        for (number, line) in lines.by_ref() {
            if depth == 0 {
                (start, entry.is_indented) = (number, line.starts_with([' ', '\t']));
            }
            if let Err(why) = split(line, &mut entry.words, &mut depth) {
                return Some((number, Err(why.to_owned())));
            }
            if depth == 0 && !entry.words.is_empty() {
                return Some((start, Ok(entry)));
            }
        }
        (depth > 0).then(|| (start, Err("`(` is not closed".to_owned())))
    })
}

/// Appends the words of a line, and updates the number of open parentheses.
fn split<'a>(
    line: &'a str,
    words: &mut Vec<&'a str>,
    depth: &mut usize,
) -> Result<(), &'static str> {
    let (mut start, mut is_quoted, mut is_escaped) = (0, false, false);
    for (at, c) in line.char_indices() {
        match c {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => is_quoted = !is_quoted,
            ' ' | '\t' | '\r' | '(' | ')' | ';' if !is_quoted => {
                words.extend(Some(&line[start..at]).filter(|word| !word.is_empty()));
                start = at + 1;
                match c {
                    ';' => return Ok(()),
                    '(' => *depth += 1,
                    ')' => *depth = depth.checked_sub(1).ok_or("`)` has no matching `(`")?,
                    _ => {}
                }
            }
            _ => {}
        }
    }
    words.extend(Some(&line[start..]).filter(|word| !word.is_empty()));
    if is_quoted { Err("a quote is not closed") } else { Ok(()) }
}

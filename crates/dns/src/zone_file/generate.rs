//! Expands BIND's `$GENERATE` directive (BIND 9 Administrator Reference Manual, "BIND Primary File Extension").

/// The maximum width of a number, which is the length of a label.
const MAX_WIDTH: usize = 63;

/// Parses `START-STOP` or `START-STOP/STEP`.
pub(super) fn range(text: &str) -> Result<impl Iterator<Item = u32> + use<>, String> {
    let parse = || {
        let (bounds, step) = text.split_once('/').unwrap_or((text, "1"));
        let (start, stop) = bounds.split_once('-')?;
        let step = step.parse().ok().filter(|step| *step > 0)?;
        Some((start.parse::<u32>().ok()?..=stop.parse().ok()?).step_by(step))
    };
    parse().ok_or_else(|| format!("invalid range {text:?}"))
}

/// Replaces each `$` and `${OFFSET,WIDTH,BASE}` with the number.
pub(super) fn expand(word: &str, number: u32) -> Result<String, String> {
    let mut parts = word.split('$');
    let mut expanded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let modified = part.strip_prefix('{').and_then(|rest| rest.split_once('}'));
        let (modifiers, rest) = modified.unwrap_or(("0", part));
        expanded += &formatted(number, modifiers).ok_or_else(|| {
            format!("cannot expand {word:?}; convert the file with `named-compilezone`")
        })?;
        expanded += rest;
    }
    Ok(expanded)
}

fn formatted(number: u32, modifiers: &str) -> Option<String> {
    let mut modifiers = modifiers.split(',');
    let number = number.checked_add_signed(modifiers.next()?.parse().ok()?)?;
    let width = modifiers.next().unwrap_or("0").parse().ok().filter(|it| *it <= MAX_WIDTH)?;
    match modifiers.next().unwrap_or("d") {
        "d" => Some(format!("{number:0width$}")),
        "o" => Some(format!("{number:0width$o}")),
        "x" | "X" => Some(format!("{number:0width$x}")),
        _ => None,
    }
}

//! Writes readable YAML: minimal quoting, short lists inline, and long text as block scalars.

use serde_json::Value;

/// Unquoted words that some YAML parsers do not treat as strings.
const KEYWORDS: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];
/// The maximum length of a list that is written on one line.
const MAX_INLINE: usize = 80;

/// Formats a map or list, one entry per line.
pub(super) fn block(value: &Value, indent: usize) -> String {
    let margin = " ".repeat(indent);
    match value {
        Value::Object(fields) => {
            let field = |(key, value): (&String, _)| {
                format!("{margin}{}:{}", string(key), nested(value, indent))
            };
            fields.iter().map(field).collect()
        }
        Value::Array(items) => {
            let item = |item: &Value| match item {
                Value::Object(fields) if !fields.is_empty() => {
                    format!("{margin}- {}", block(item, indent + 2).trim_start())
                }
                _ => format!("{margin}-{}", nested(item, indent)),
            };
            items.iter().map(item).collect()
        }
        _ => format!("{margin}{value}\n"),
    }
}

/// Formats the value after a key or list dash.
fn nested(value: &Value, indent: usize) -> String {
    if let Some(text) = value.as_str().filter(|text| fits_block(text)) {
        let margin = " ".repeat(indent + 2);
        let line = |line: &str| {
            if line.is_empty() { "\n".to_owned() } else { format!("{margin}{line}\n") }
        };
        let header = if text.ends_with('\n') { "|" } else { "|-" };
        return format!(" {header}\n{}", text.lines().map(line).collect::<String>());
    }
    match inline(value) {
        Some(text) => format!(" {text}\n"),
        None => format!("\n{}", block(value, indent + 2)),
    }
}

fn inline(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(string(text)),
        Value::Object(fields) if !fields.is_empty() => None,
        Value::Array(items) => {
            let items = items.iter().map(inline).collect::<Option<Vec<_>>>()?.join(", ");
            (items.len() <= MAX_INLINE).then(|| format!("[{items}]"))
        }
        other => Some(other.to_string()),
    }
}

/// Returns whether a literal block without an indentation indicator preserves the text.
fn fits_block(text: &str) -> bool {
    let body = text.strip_suffix('\n').unwrap_or(text);
    text.contains('\n')
        && !body.is_empty()
        && body.trim() == body.trim_start_matches('\n')
        && !body.trim().is_empty()
        && body.chars().all(|c| matches!(c, '\n' | '\t') || !needs_escape(c))
}

fn string(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '$')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-./*@$() ".contains(c))
        && !text.ends_with(' ')
        && !KEYWORDS.iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_plain {
        return text.to_owned();
    }
    let escape = |c| if needs_escape(c) { format!("\\u{:04x}", u32::from(c)) } else { c.into() };
    Value::from(text).to_string().chars().map(escape).collect()
}

/// Returns whether YAML forbids a character or may treat it as a line break.
fn needs_escape(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

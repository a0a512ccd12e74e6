//! Writes values as readable YAML that all parsers interpret identically.

use serde_json::Value as Json;

/// Unquoted words that some YAML parsers do not treat as strings.
const MEANT_OTHERWISE: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];

/// Formats the document in block style, with strings quoted.
pub(super) fn to_yaml(document: &Json) -> String {
    block(document, 0) + "\n"
}

/// Formats a value. The first line is not indented, because the caller supplies its prefix.
fn block(value: &Json, indent: usize) -> String {
    let gap = format!("\n{}", " ".repeat(indent));
    match value {
        Json::Object(fields) if !fields.is_empty() => {
            let field = |(name, value): (&String, &Json)| {
                let (name, within) = (key(name), block(value, indent + 2));
                match value {
                    _ if is_short(value) => format!("{name}: {within}"),
                    _ => format!("{name}:{gap}  {within}"),
                }
            };
            fields.iter().map(field).collect::<Vec<_>>().join(&gap)
        }
        Json::Array(entries) if !entries.is_empty() => {
            let entry = |entry| format!("- {}", block(entry, indent + 2));
            entries.iter().map(entry).collect::<Vec<_>>().join(&gap)
        }
        plain => escaped(&plain.to_string()),
    }
}

/// Returns whether the value goes on the same line as its key.
fn is_short(value: &Json) -> bool {
    match value {
        Json::Object(fields) => fields.is_empty(),
        Json::Array(entries) => entries.is_empty(),
        _ => true,
    }
}

fn key(name: &str) -> String {
    let is_word = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric())
        && !MEANT_OTHERWISE.iter().any(|word| word.eq_ignore_ascii_case(name));
    if is_word { name.to_owned() } else { escaped(&Json::from(name).to_string()) }
}

/// Escapes characters that JSON allows but YAML does not.
fn escaped(json: &str) -> String {
    let escape = |c: char| match c {
        c if c.is_control() || c == '\u{feff}' => format!("\\u{:04x}", u32::from(c)),
        c => c.to_string(),
    };
    json.chars().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_short_stands_behind_its_name() {
        let document = json!({
            "a": {"b": [1, {"c": "yes", "d": {"on": [[]]}}], "e": {}},
            "f.g": "a\u{7f}\n",
        });
        let text = "a:\n  b:\n    - 1\n    - c: \"yes\"\n      d:\n        \"on\":\n          - []\n  e: {}\n\
                    \"f.g\": \"a\\u007f\\n\"\n";
        assert_eq!(to_yaml(&document), text);
    }
}

//! Compares values as the server treats them.

use serde_json::Value;

/// Returns whether two responses are equivalent, ignoring list order and the representation of empty values.
pub(crate) fn same(left: &Value, right: &Value) -> bool {
    match (left, right) {
        _ if left == right => true,
        (Value::Array(left), Value::Array(right)) => {
            sorted(left.iter().map(Value::to_string)) == sorted(right.iter().map(Value::to_string))
        }
        _ => is_empty(left) && is_empty(right),
    }
}

/// Returns whether `live` is known to be the server's normalised form of `declared`.
///
/// Not every normalisation is covered, so use this only where a false negative costs one write or warning.
pub(crate) fn satisfies(declared: &Value, live: &Value) -> bool {
    match (declared, live) {
        _ if declared == live || (is_empty(declared) && is_empty(live)) => true,
        (Value::Object(declared), Value::Object(live)) => {
            declared.len() == live.len()
                && declared
                    .iter()
                    .all(|(name, it)| live.get(name).is_some_and(|l| satisfies(it, l)))
        }
        (Value::Array(declared), Value::Array(live)) => {
            declared.iter().map(text).eq(live.iter().map(text))
        }
        (_, Value::Array(live)) => {
            text(declared).split(',').map(str::trim).eq(live.iter().map(text))
        }
        (Value::String(declared), Value::String(_)) if declared.parse::<u64>().is_ok() => false,
        _ => {
            text(declared) == text(live)
                || seconds(declared).is_some_and(|it| Some(it) == seconds(live))
        }
    }
}

/// Returns the other name of a token field. `policies` and `token_policies`, for example, are one setting.
pub(crate) fn twin(name: &str) -> String {
    name.strip_prefix("token_").map_or_else(|| format!("token_{name}"), str::to_owned)
}

/// Returns whether a value is null, or an empty string, list or map.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Parses a duration such as `90d` or `1h30m`, or a number of seconds.
pub(crate) fn seconds(value: &Value) -> Option<u64> {
    let text = text(value);
    if text.is_empty() {
        return None;
    }
    let part = |part: &str| {
        let digits = part.trim_end_matches(char::is_alphabetic);
        let unit = match &part[digits.len()..] {
            "" | "s" => 1,
            "m" => 60,
            "h" => 3_600,
            "d" => 86_400,
            _ => return None,
        };
        digits.parse::<u64>().ok()?.checked_mul(unit)
    };
    text.split_inclusive(char::is_alphabetic).try_fold(0_u64, |sum, it| sum.checked_add(part(it)?))
}

/// Returns a scalar without quotes or surrounding whitespace.
pub(crate) fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.trim().to_owned(),
        Value::Number(number) => number.as_f64().unwrap_or_default().to_string(),
        other => other.to_string(),
    }
}

fn sorted(items: impl Iterator<Item = String>) -> Vec<String> {
    let mut items: Vec<_> = items.collect();
    items.sort();
    items
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_respelled_value_satisfies_the_declared_one() {
        for (declared, live) in [
            (json!("1h30m"), json!(5400)),
            (json!("90d"), json!("2160h0m0s")),
            (json!("a, b"), json!(["a", "b"])),
            (json!(50), json!(50.0)),
            (json!("true"), json!(true)),
            (json!([]), json!(null)),
        ] {
            assert!(satisfies(&declared, &live), "{declared} {live}");
        }
    }

    #[test]
    fn another_value_does_not() {
        for (declared, live) in [
            (json!("1h"), json!(60)),
            (json!(["a"]), json!(["a", "b"])),
            (json!(["b", "a"]), json!(["a", "b"])),
            (json!("007"), json!("7")),
            (json!(false), json!(null)),
            (json!("Admin"), json!("admin")),
            (json!({"a": 1}), json!({"a": 1, "b": 2})),
        ] {
            assert!(!satisfies(&declared, &live), "{declared} {live}");
        }
    }
}

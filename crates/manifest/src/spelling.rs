//! Spelling suggestions.

/// Longer words are skipped: no field name is that long, and edit distances are expensive.
const LONGEST: usize = 40;

/// Returns the word closest to `written`, if it is close enough: one edit (insertion, deletion, substitution or
/// transposition) for words of up to five letters, otherwise up to a third of the letters. Ignores case, `_` and `-`.
pub fn nearest<'w>(written: &str, words: impl IntoIterator<Item = &'w str>) -> Option<&'w str> {
    if written.len() > LONGEST {
        return None;
    }
    let plain = plain(written);
    let near = words.into_iter().filter_map(|word| {
        let distance = strsim::osa_distance(&plain, &self::plain(word));
        let most = (word.chars().count() / 3).max(1);
        (distance <= most && distance < plain.chars().count()).then_some((distance, word))
    });
    near.min_by_key(|(distance, _)| *distance).map(|(_, word)| word)
}

/// Returns a hint such as `did you mean "threshold"?`, if a word is [close enough](nearest).
pub fn did_you_mean<'w>(written: &str, words: impl IntoIterator<Item = &'w str>) -> Option<String> {
    nearest(written, words).map(|word| format!("did you mean {word:?}?"))
}

fn plain(word: &str) -> String {
    word.chars().filter(|c| !matches!(c, '_' | '-')).flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_word_is_found_within_a_sensible_distance() {
        let words = ["shares", "threshold", "encryption", "store"];
        for (written, meant) in [
            ("treshold", Some("threshold")),
            ("Threshold", Some("threshold")),
            ("thershold", Some("threshold")),
            ("share", Some("shares")),
            ("stroe", Some("store")),
            ("colour", None),
            ("", None),
        ] {
            assert_eq!(nearest(written, words), meant, "{written}");
        }
        assert_eq!(nearest("max_in_flight", ["maxInFlight"]), Some("maxInFlight"));
        assert_eq!(nearest(&"x".repeat(1_000), words), None);
    }
}

//! Property tests: any input yields either a value or findings at valid positions.

use proptest::prelude::*;
use vaultyard_manifest::{Findings, Target, overlaid, parse, pipeline, verification};

const BASE: &str = include_str!("overlays/base.yaml");
const OVERLAY: &str = "metadata: {labels: null}\nspec:\n  servers:\n    zones: [a]\n    configuration: {ui: null, a: {b: 'x'}}\n  keys:\n    encryption:\n      local: {}\n";
const VERIFICATION: &str = include_str!("verifications/good/vault.yaml");
const PIPELINE: &str = include_str!("pipelines/good/vault.yaml");

/// Checks the invariants of all findings. `files` holds the name and content of each input.
fn check(findings: &Findings, files: &[(&str, &str)]) {
    assert!(findings.iter().count() > 0);
    for finding in findings {
        let content = files.iter().find(|(name, _)| *name == finding.file).unwrap().1;
        let lines = content.split(['\n', '\r']).count();
        assert!(finding.line >= 1 && finding.line <= lines, "{finding}");
        assert!(finding.column >= 1 && finding.to_string().len() < 8_000, "{finding}");
        // Values that pass validation must deserialize.
        assert_ne!(finding.found.as_deref(), Some("a document that cannot be read"), "{finding}");
    }
}

/// The text with a few pieces of it replaced.
fn changed(text: &'static str) -> impl Strategy<Value = String> {
    let pieces = [
        "",
        " ",
        "\n",
        ": ",
        "- ",
        "{",
        "}",
        "[",
        "]",
        "\"",
        "&a ",
        "*a",
        "|",
        "#",
        "---\n",
        "0",
        "-1",
        "~",
        "null",
        "<<: ",
        "99999999999999999999",
        "é",
        "production",
        "a: 1\n",
        "\u{7f}",
    ];
    let change = (any::<prop::sample::Index>(), 0_usize..12, prop::sample::select(pieces.to_vec()));
    prop::collection::vec(change, 0..4).prop_map(move |changes| {
        let mut characters: Vec<char> = text.chars().collect();
        for (at, length, piece) in changes {
            let at = at.index(characters.len());
            let end = (at + length).min(characters.len());
            characters.splice(at..end, piece.chars());
        }
        characters.into_iter().collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, ..ProptestConfig::default() })]

    #[test]
    fn changed_pipelines_are_answered(text in changed(PIPELINE)) {
        if let Err(findings) = pipeline("any.yaml", &text) {
            check(&findings, &[("any.yaml", &text)]);
        }
    }

    #[test]
    fn changed_verifications_are_answered(text in changed(VERIFICATION)) {
        if let Err(findings) = verification("any.yaml", &text) {
            check(&findings, &[("any.yaml", &text)]);
        }
    }

    #[test]
    fn changed_overlays_are_answered_and_what_they_make_can_be_read(
        base in changed(BASE),
        overlay in changed(OVERLAY),
    ) {
        let over = Some(("over.yaml", overlay.as_bytes()));
        match overlaid(("base.yaml", base.as_bytes()), over, Target::Local) {
            Ok(merged) => {
                let read = parse("text", &merged.text, Target::Local);
                prop_assert_eq!(read, Ok(merged.cluster.clone()));
                let again = overlaid(("text", merged.text.as_bytes()), None, Target::Local);
                prop_assert_eq!(again, Ok(merged));
            }
            Err(findings) => check(&findings, &[("base.yaml", &base), ("over.yaml", &overlay)]),
        }
    }
}

#[test]
fn the_largest_overlays_are_answered_in_bounded_time() {
    let unknown: String = (0..60_000).map(|number| format!("k{number}: null\n")).collect();
    let settings = (0..50_000).map(|number| format!("k{number}: , ")).collect::<String>();
    let settings = format!("spec: {{servers: {{configuration: {{{settings}}}}}}}");
    for overlay in [unknown, settings] {
        let over = Some(("over.yaml", overlay.as_bytes()));
        assert!(overlaid(("base.yaml", BASE.as_bytes()), over, Target::Local).is_err());
    }
}

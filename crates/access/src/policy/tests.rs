use proptest::prelude::*;

use super::*;

fn rules(text: &str) -> Vec<String> {
    let policy = Policy::parse(text).unwrap_or_else(|error| panic!("{text}: {error}"));
    policy
        .rules()
        .iter()
        .map(|it| format!("{}: {} {}", it.line, it.pattern, it.capabilities))
        .collect()
}

#[test]
fn the_spellings_that_servers_accept_are_parsed() {
    for text in [
        r#"path "a" { capabilities = ["read", "list"] }"#,
        r#"path a{policy="read"}"#,
        r#""path" "/a" {"capabilities" = ["read", "list",],}, // comment"#,
        r#"name = "x" /* comment */ path "\u0061" { policy = "read" } # comment"#,
        r#"path "a" { policy = "read" allowed_parameters { "x" = [1, true, "a"] } }"#,
        "path \"a\" { policy = \"read\"\r\n comment = <<-END\r\n }\r\n END\r\n}",
        r#"{"path": {"\/a": {"capabilities": ["read", "list",], "comment": null},}}"#,
    ] {
        assert_eq!(rules(text), ["1: a read, list"], "{text}");
    }
}

#[test]
fn rules_have_their_lines_and_deny_stands_alone() {
    let text = "# a\npath \"a/{{x.$(accessor k)}}\" {}\n\npath \"b\" { capabilities = [\"read\", \"deny\"] }";
    assert_eq!(rules(text), ["2: a/{{x.$(accessor k)}} ", "4: b deny"]);
}

#[test]
fn errors_have_a_position_and_a_reason() {
    for (text, expected) in [
        (
            "path \"a\" {\n  capabilities = [\"raed\"]\n}",
            "line 2, column 19: unknown capability \"raed\"",
        ),
        (r#"path "a" { capability = [] }"#, "column 12: unknown key \"capability\""),
        (r#"paths "a" {}"#, "column 1: unknown key \"paths\""),
        (r#"path "a" { capabilities = "read" }"#, "expected a list"),
        (r#"path "a" { capabilities = [read] }"#, "read needs quotes"),
        (r#"path "a" { capabilities = ["read" "list"] }"#, "expected `,` or `]`"),
        (r#"path "a" { capabilities: [] }"#, "expected `=`, found `:`"),
        (r#"path "a" { policy = "all" }"#, "unknown policy"),
        (r#"path "a" {"#, "found the end of the policy"),
        (r#"path "a" = {}"#, "has no `=`"),
        (r#"path = { "a" = {} }"#, "expected `path"),
        (r#"path "a {}"#, "no closing quote"),
        (r#"path "\." {}"#, "invalid escape"),
        (r#"path "a/+*" {}"#, "contains `+*`"),
        (r#"path "a/{{x" {}"#, "unbalanced"),
        (&format!("name = {}", "[".repeat(100_000)), "nested more than"),
        (&"a ".repeat(100_000), "nested more than"),
        (&format!("path \"{}\" {{}}", "a/".repeat(200)), "at most"),
        (&" ".repeat(MAX_BYTES + 1), "larger than"),
    ] {
        let error = Policy::parse(text).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

proptest! {
    #[test]
    fn no_text_causes_a_panic(text in r#"(path|policy|"a"|<<|/\*|\\u|é|[ \n"\\{}\[\]=:,#0x]){0,24}"#) {
        let _ = Policy::parse(&text);
    }
}

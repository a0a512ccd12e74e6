//! Decides whether a Go module's vulnerability affects a binary that was built with it.

use super::osv::Import;
use crate::inventory::Functions;

/// Returns whether the import applies to Linux on this architecture.
pub(super) fn is_here(import: &Import, architecture: Option<&str>) -> bool {
    let is_among = |all: &[String], one: &str| all.is_empty() || all.iter().any(|it| it == one);
    is_among(&import.goos, "linux") && architecture.is_none_or(|it| is_among(&import.goarch, it))
}

/// Returns whether the binary contains a listed function, or `None` if that is unknown or none is listed.
pub(super) fn reachable(imports: &[&Import], functions: Option<&Functions>) -> Option<bool> {
    reachable_by(imports, |import, symbol| Some(functions?.holds(import, symbol)))
}

fn reachable_by(imports: &[&Import], holds: impl Fn(&str, &str) -> Option<bool>) -> Option<bool> {
    let mut is_known = !imports.is_empty();
    for Import { path, symbols, .. } in imports {
        // If an advisory lists a package without symbols, only the package's absence is conclusive.
        let whole = [String::new()];
        let symbols = if symbols.is_empty() { &whole[..] } else { symbols };
        for symbol in symbols {
            match holds(path, symbol) {
                Some(false) => {}
                Some(true) if !symbol.is_empty() => return Some(true),
                _ => is_known = false,
            }
        }
    }
    is_known.then_some(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vulnerability_is_reachable_when_the_binary_contains_a_listed_function() {
        let import = |symbols: &[&str]| Import {
            path: "a/b".to_owned(),
            symbols: symbols.iter().map(|it| (*it).to_owned()).collect(),
            goos: Vec::new(),
            goarch: Vec::new(),
        };
        let holds = |path: &str, symbol: &str| Some(path == "a/b" && ["Has", ""].contains(&symbol));
        let (has, not, whole) = (import(&["Not", "Has"]), import(&["Not"]), import(&[]));
        assert_eq!(reachable_by(&[&has, &not], holds), Some(true));
        assert_eq!(reachable_by(&[&not], holds), Some(false));
        assert_eq!(reachable_by(&[&not, &whole], holds), None);
        assert_eq!(reachable_by(&[&has], |_, _| None), None);
        assert_eq!(reachable_by(&[], holds), None);
        let absent = Import { path: "c/d".to_owned(), ..import(&[]) };
        assert_eq!(reachable_by(&[&absent], holds), Some(false));
    }
}

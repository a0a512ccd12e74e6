//! Limits import cycles, whose files can only be read together. A small cycle is often a type and its constructor; a
//! large one has no starting point.

use std::collections::{BTreeMap, BTreeSet};

use super::File;

/// The maximum number of files in a cycle. It equals the largest existing cycle and must only decrease.
const MOST: usize = 6;

/// A module: its crate's directory, then its path in the crate.
type Module = Vec<String>;

pub(super) fn faults(files: &[File]) -> Vec<String> {
    let modules: BTreeMap<Module, &File> =
        files.iter().filter_map(|file| Some((module_of(file)?, file))).collect();
    let mut imports = BTreeMap::new();
    for (module, file) in &modules {
        let used = used(&file.content).into_iter();
        let used = used.filter_map(|path| resolved(module, &path, &modules));
        imports.insert(module, used.filter(|it| *it != module).collect::<BTreeSet<_>>());
    }
    let mut faults = Vec::new();
    let mut seen = BTreeSet::new();
    for module in modules.keys() {
        if seen.contains(module) {
            continue;
        }
        let ahead = reached(module, &imports);
        let circle: BTreeSet<_> =
            ahead.into_iter().filter(|it| reached(it, &imports).contains(module)).collect();
        if circle.len() > MOST {
            let names: Vec<_> =
                circle.iter().map(|it| modules[*it].path.display().to_string()).collect();
            faults.push(format!(
                "{} files form an import cycle (the limit is {MOST}): {}",
                names.len(),
                names.join(", ")
            ));
        }
        seen.extend(circle);
    }
    faults
}

/// Returns the file's module, or `None` if it is not part of a crate.
fn module_of(file: &File) -> Option<Module> {
    let path = file.path.to_str()?.strip_suffix(".rs")?;
    let (folder, within) = path.split_once("/src/")?;
    let parts = within.split('/').filter(|part| !matches!(*part, "lib" | "main" | "mod"));
    Some(std::iter::once(folder).chain(parts).map(str::to_owned).collect())
}

/// The paths of all `use` lines that begin in the same crate.
fn used(content: &str) -> Vec<Module> {
    let mut all = Vec::new();
    for statement in content.split("\nuse ").skip(1) {
        let tree = statement.split(';').next().unwrap_or_default();
        flatten(&Vec::new(), tree, &mut all);
    }
    all.retain(|path| matches!(path[0].as_str(), "crate" | "super" | "self"));
    all
}

/// Takes `a::{b, c::d}` apart.
fn flatten(before: &Module, tree: &str, all: &mut Vec<Module>) {
    let (path, group) = match tree.split_once('{') {
        Some((path, rest)) => (path, rest.trim_end().strip_suffix('}')),
        None => (tree, None),
    };
    let words = path.split("::").map(|word| word.split_whitespace().next().unwrap_or_default());
    let mut whole = before.clone();
    whole.extend(words.filter(|word| !word.is_empty()).map(str::to_owned));
    let Some(group) = group else {
        return all.extend((!whole.is_empty()).then_some(whole));
    };
    let (mut depth, mut begins) = (0, 0);
    for (at, character) in group.char_indices().chain([(group.len(), ',')]) {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => {
                let part = group[begins..at].trim();
                if !part.is_empty() {
                    flatten(&whole, part, all);
                }
                begins = at + 1;
            }
            _ => {}
        }
    }
}

/// The module that a path of `from` leads into.
fn resolved<'a>(
    from: &Module,
    path: &[String],
    modules: &'a BTreeMap<Module, &File>,
) -> Option<&'a Module> {
    let mut whole = from.clone();
    for word in path {
        match word.as_str() {
            "crate" => whole.truncate(1),
            "super" => drop(whole.pop()),
            "self" => {}
            name => whole.push(name.to_owned()),
        }
    }
    while whole.len() > 1 {
        if let Some((module, _)) = modules.get_key_value(&whole) {
            return Some(module);
        }
        whole.pop();
    }
    None
}

/// Returns the transitive imports of `from`.
fn reached<'a>(
    from: &'a Module,
    imports: &BTreeMap<&'a Module, BTreeSet<&'a Module>>,
) -> BTreeSet<&'a Module> {
    let (mut reached, mut next) = (BTreeSet::new(), vec![from]);
    while let Some(module) = next.pop() {
        for used in imports.get(module).into_iter().flatten() {
            if reached.insert(*used) {
                next.push(used);
            }
        }
    }
    reached
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns files that each import the next, using two import styles.
    fn ring(length: usize) -> Vec<File> {
        let file = |at: usize| {
            let next = (at + 1) % length;
            let import = if at.is_multiple_of(2) {
                format!("//! x\n\nuse crate::{{\n    m{next}::{{A, B}}, other::C,\n}};\n")
            } else {
                format!("//! x\n\nuse super::m{next};\n")
            };
            File { path: format!("crates/a/src/m{at}.rs").into(), content: import }
        };
        (0..length).map(file).collect()
    }

    #[test]
    fn a_circle_of_files_has_a_bound() {
        assert_eq!(faults(&ring(MOST)), Vec::<String>::new());
        let faults = faults(&ring(MOST + 1));
        assert_eq!(faults.len(), 1);
        assert!(faults[0].starts_with("7 files"), "{faults:?}");
    }

    #[test]
    fn a_line_is_no_circle() {
        let mut line = ring(MOST * 2);
        line.pop();
        assert_eq!(faults(&line), Vec::<String>::new());
    }
}

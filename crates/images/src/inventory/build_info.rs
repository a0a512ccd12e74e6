//! Parses the build information in a Go binary (`.go.buildinfo`; see `debug/buildinfo` in Go's source).

use std::io::{self, BufRead, Read};

use super::window::Window;
use super::{Ecosystem, Origin, Package};
use crate::servers::without_major;
use crate::versions::commit_time;

/// The magic bytes, at a 16-byte aligned address.
pub(super) const MAGIC: &[u8] = b"\xff Go buildinf:";
const HEADER: usize = 32;
/// The size limit. A binary with 300 modules has 28 kB.
const LONGEST: u64 = 1 << 20;
/// The length of the sentinels around the module lines.
const MARK: usize = 16;

/// Parsed build information.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct BuildInfo {
    /// The path of the main package.
    pub(super) path: String,
    pub(super) packages: Vec<Package>,
    /// Descriptions of missing information.
    pub(super) unread: Vec<String>,
}

/// A module line: its path and version, and those of its replacement.
struct Module<'a> {
    path: &'a str,
    version: &'a str,
    replaced: Option<(&'a str, &'a str)>,
}

/// Reads the build information at the current position.
pub(super) fn read<R: Read>(window: &mut Window<R>) -> io::Result<BuildInfo> {
    let unread = |why: &str| BuildInfo { unread: vec![why.to_owned()], ..BuildInfo::default() };
    let inline = window.look(HEADER)?.get(15).is_some_and(|flags| flags & 2 != 0);
    window.consume(HEADER);
    if !inline {
        return Ok(unread("binaries built by Go before 1.18 are not supported"));
    }
    let (Some(go), Some(modules)) = (text(window)?, text(window)?) else {
        return Ok(unread("its Go build information is damaged"));
    };
    let modules = modules.get(MARK..modules.len().saturating_sub(MARK)).unwrap_or_default();
    Ok(parse(&String::from_utf8_lossy(&go), &String::from_utf8_lossy(modules)))
}

/// Reads a string with a varint length prefix.
fn text<R: Read>(window: &mut Window<R>) -> io::Result<Option<Vec<u8>>> {
    let mut length = 0;
    for (index, byte) in window.look(10)?.iter().take(10).enumerate() {
        length |= u64::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            window.consume(index + 1);
            if length > LONGEST {
                return Ok(None);
            }
            let text = window.bytes(length as usize)?;
            return Ok((text.len() as u64 == length).then_some(text));
        }
    }
    Ok(None)
}

fn parse(go: &str, lines: &str) -> BuildInfo {
    let mut found = BuildInfo::default();
    let mut main = None;
    let mut modules: Vec<Module<'_>> = Vec::new();
    let mut flags = String::new();
    let mut committed = None;
    for line in lines.lines() {
        let mut words = line.split('\t');
        let mut next = || words.next().unwrap_or_default();
        match (next(), next(), next()) {
            ("path", path, _) => path.clone_into(&mut found.path),
            (kind @ ("mod" | "dep"), path, version) => {
                if kind == "mod" {
                    main = Some(modules.len());
                }
                modules.push(Module { path, version, replaced: None });
            }
            ("=>", path, version) => {
                if let Some(last) = modules.last_mut() {
                    last.replaced = Some((path, version));
                }
            }
            ("build", setting, _) => {
                if let Some(value) = setting.strip_prefix("-ldflags=") {
                    flags = unquoted(value);
                } else if let Some(value) = setting.strip_prefix("vcs.time=") {
                    committed = value.parse().ok();
                }
            }
            _ => {}
        }
    }
    // For `go1.26.4 X:experiment`, advisories use 1.26.4.
    let go = go.split(' ').next().unwrap_or_default();
    found.packages.push(package("stdlib", go.strip_prefix("go").unwrap_or(go)));
    if modules.is_empty() && !found.path.starts_with("cmd/") {
        found.unread.push("its Go build information lists no modules".to_owned());
    }
    let repository = main.and_then(|it| modules.get(it)).map(|it| without_major(it.path));
    for (index, module) in modules.iter().enumerate() {
        let Module { path, mut version, replaced } = *module;
        let mut linked = None;
        let mut origin = Origin::Release;
        if main == Some(index) {
            origin = commit_time(version).or(committed).map_or(origin, Origin::Commit);
        }
        if main == Some(index) && is_vague(version) {
            linked = linked_version(&flags, path);
            if linked.is_none() && says_nothing(version) {
                found.unread.push(no_version(path));
            }
        }
        match replaced {
            Some((other, theirs)) if is_known(theirs) => match other == path {
                true => version = theirs,
                // A fork. Advisories usually cover only the original, so list both.
                false => found.packages.push(package(other, theirs)),
            },
            Some(_) if is_in_source_tree(module, repository) => origin = Origin::SourceTree,
            // A copy of another project has no version, so the replaced module's is the best available.
            _ => {}
        }
        let version = linked.as_deref().unwrap_or(version);
        found.packages.push(Package { origin, ..package(path, version) });
    }
    found
}

/// Returns whether a module that is replaced by a directory is developed together with the main module: its path is
/// inside that `repository`, or its version is a placeholder, as in Kubernetes.
fn is_in_source_tree(module: &Module<'_>, repository: Option<&str>) -> bool {
    let rest = repository.and_then(|it| module.path.strip_prefix(it));
    rest.is_some_and(|it| it.starts_with('/'))
        || module.version == "v0.0.0"
        || module.version.ends_with("-00010101000000-000000000000")
}

fn package(name: &str, version: &str) -> Package {
    Package {
        ecosystem: Ecosystem::Go,
        name: name.to_owned(),
        version: version.to_owned(),
        source: None,
        path: String::new(),
        functions: None,
        origin: Origin::Release,
    }
}

/// Returns whether a version is unknown, or is that of an untagged commit, which sorts before all advisory versions.
pub(super) fn says_nothing(version: &str) -> bool {
    !is_known(version) || version.starts_with("v0.0.0-")
}

/// Returns the message for a binary that does not record its own version.
pub(super) fn no_version(module: &str) -> String {
    format!("it does not record its version of {module}")
}

fn is_known(version: &str) -> bool {
    !version.is_empty() && version != "(devel)"
}

/// Returns whether a version is unknown, dirty, or a pseudo-version.
fn is_vague(version: &str) -> bool {
    !is_known(version) || version.contains("+dirty") || commit_time(version).is_some()
}

/// Returns the version set through linker flags, such as `-X example.com/tool/version.Version=1.2.3`.
fn linked_version(flags: &str, module: &str) -> Option<String> {
    let best = words(flags).into_iter().filter_map(|word| {
        let (variable, value) = word.strip_prefix("-X=").unwrap_or(&word).split_once('=')?;
        let (package, name) = variable.rsplit_once('.')?;
        let number = value.strip_prefix('v').unwrap_or(value);
        let is_number = number.starts_with(|it: char| it.is_ascii_digit()) && number.contains('.');
        // Exclude the versions of Go, of APIs and of bundled tools.
        let rank = match name.to_lowercase().as_str() {
            "version" | "fullversion" => 0,
            "appversion" | "buildversion" | "gitversion" | "releaseversion" | "programversion" => 1,
            _ => return None,
        };
        let foreign = package != "main" && !package.starts_with(module);
        is_number.then(|| ((foreign, rank), format!("v{number}")))
    });
    best.min_by_key(|(order, _)| *order).map(|(_, version)| version)
}

/// Unquotes a build setting. Go quotes those that contain spaces.
fn unquoted(value: &str) -> String {
    serde_json::from_str(value).unwrap_or_else(|_| value.trim_matches(['"', '`']).to_owned())
}

/// Splits flags into words, honoring single and double quotes (Go's `cmd/internal/quoted`).
fn words(flags: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quote = None;
    for sign in flags.chars() {
        match (quote, sign) {
            (None, '\'' | '"') => quote = Some(sign),
            (Some(open), _) if open == sign => quote = None,
            (None, _) if sign.is_whitespace() => words.push(String::new()),
            _ => words.last_mut().into_iter().for_each(|word| word.push(sign)),
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn versions(lines: &str) -> Vec<(String, String)> {
        parse("go1.26.4 X:x", lines).packages.into_iter().map(|it| (it.name, it.version)).collect()
    }

    #[test]
    fn a_replaced_module_keeps_its_name_and_the_version_that_is_known() {
        let lines = "path\ta/cmd\nmod\ta\tv1.2.3\t\ndep\tb\tv2.0.1\n=>\t./b\t(devel)\t\n\
                     dep\tc\tv1.0.0\n=>\tc\tv1.1.0\th1:x\ndep\td\tv1.0.0\n=>\tfork/d\tv0.9.0\th1:x\n";
        let expected = [
            ("stdlib", "1.26.4"),
            ("a", "v1.2.3"),
            ("b", "v2.0.1"),
            ("c", "v1.1.0"),
            ("fork/d", "v0.9.0"),
            ("d", "v1.0.0"),
        ];
        assert_eq!(versions(lines), expected.map(|(a, b)| (a.to_owned(), b.to_owned())));
    }

    #[test]
    fn the_origin_of_each_module_is_recorded() {
        let origins = |lines: &str| -> Vec<_> {
            parse("go1.26.4", lines).packages.into_iter().skip(1).map(|it| it.origin).collect()
        };
        let commit = Origin::Commit("2026-10-26T19:32:27Z".parse().unwrap());
        let lines = "mod\ta/v2\tv2.7.2\t\ndep\ta/sdk/v2\tv2.6.2\n=>\t./sdk\t(devel)\t\n\
                     dep\tb\tv0.0.0\n=>\t./b\t(devel)\t\ndep\tab\tv1.0.0\n=>\t./copy\t(devel)\t\n\
                     dep\ta/api\tv1.0.0\th1:x\nbuild\tvcs.time=2026-10-26T19:32:27Z\n";
        let (tree, release) = (Origin::SourceTree, Origin::Release);
        assert_eq!(origins(lines), [commit, tree, tree, release, release]);
        assert_eq!(origins("mod\ta\tv0.0.0-20261026193227-9e0a0d3c3504+dirty\t\n"), [commit]);
    }

    #[test]
    fn a_placeholder_version_is_replaced_from_the_linker_flags() {
        let dirty = "v0.0.0-20261026193227-9e0a0d3c3504+dirty";
        let flags = r#"build	-ldflags="-s -X 'other/version.Version=9.9' -X a/version.GoVersion=1.2 -X a/version.fullVersion=1.21.1+ent""#;
        for (version, flags, expected) in [
            ("(devel)", flags, "v1.21.1+ent"),
            (dirty, flags, "v1.21.1+ent"),
            ("v1.3.0", flags, "v1.3.0"),
            (dirty, "", dirty),
            ("(devel)", "build\t-ldflags=-X=main.version=v3.1", "v3.1"),
            ("(devel)", "build\t-ldflags=\"-X main.version=dev\"", "(devel)"),
        ] {
            let found = versions(&format!("mod\ta\t{version}\t\n{flags}\n"));
            assert_eq!(found[1].1, expected, "{version} {flags}");
        }
    }
}

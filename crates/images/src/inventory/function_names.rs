//! Reads function names from a Go binary's function table (`.gopclntab`; see `cmd/link/internal/ld/pcln.go` and
//! `debug/gosym` in Go's source). The table lists all functions, including inlined ones.

use std::io::{self, BufRead, Read};

use super::Functions;
use super::functions::hash;
use super::numbers::Numbers;
use super::window::Window;

/// The function limit, about five times that of the largest binaries in use.
const MOST_FUNCTIONS: usize = 2_000_000;
/// The limit for functions of the main package that are also recorded under its import path.
const MOST_OWN: usize = 10_000;
/// The number of words in the table's header. `NAMES` and `NAMES_END` index the offsets that delimit the names.
const WORDS: usize = 8;
const NAMES: usize = 3;
const NAMES_END: usize = 4;

/// The functions that were found so far.
#[derive(Default)]
pub(super) struct Names {
    hashes: Vec<u64>,
    /// The symbols of the main package, which the table calls `main` and advisories call by its path.
    own: Vec<String>,
    /// The previous package. A package's functions are contiguous.
    last: String,
    /// Whether the function limit was exceeded.
    pub(super) too_many: bool,
}

impl Names {
    /// Returns whether a function table starts at these bytes.
    pub(super) fn begin_here(bytes: &[u8], numbers: Numbers) -> bool {
        places(bytes, numbers).is_some()
    }

    /// Reads the names from the table at the current position.
    pub(super) fn read<R: Read>(
        &mut self,
        window: &mut Window<R>,
        numbers: Numbers,
    ) -> io::Result<()> {
        let Some((start, end)) = places(window.look(8 + WORDS * 8)?, numbers) else {
            return Ok(());
        };
        io::copy(&mut window.take(start), &mut io::sink())?;
        let mut left = end - start;
        while left > 0 {
            let bytes = window.look(32 << 10)?;
            let most = usize::try_from(left).unwrap_or(usize::MAX).min(bytes.len());
            let bytes = bytes.get(..most).unwrap_or_default();
            if bytes.is_empty() {
                break;
            }
            // A name longer than the window is generated code with type arguments, and its prefix is enough.
            let whole = memchr::memrchr(0, bytes).map_or(bytes.len(), |last| last + 1);
            for name in bytes.get(..whole).unwrap_or_default().split(|it| *it == 0) {
                self.add(&String::from_utf8_lossy(name));
            }
            window.consume(whole);
            left -= whole as u64;
        }
        Ok(())
    }

    fn add(&mut self, name: &str) {
        let Some((package, function, method)) = parts(name) else { return };
        if self.hashes.len() >= MOST_FUNCTIONS {
            self.too_many = true;
            return;
        }
        let new = (package != self.last).then(String::new);
        for symbol in [new, function, method].into_iter().flatten() {
            if package == "main" && self.own.len() < MOST_OWN {
                self.own.push(symbol.clone());
            }
            self.hashes.push(hash(&package, &symbol));
        }
        self.last = package;
    }

    /// Returns the set, if a table was found. `path` is the import path of the main package.
    pub(super) fn finish(mut self, path: &str) -> Option<Functions> {
        self.hashes.extend(self.own.iter().map(|symbol| hash(path, symbol)));
        (!self.hashes.is_empty() && !self.too_many).then(|| Functions::from_hashes(self.hashes))
    }
}

/// Returns the start and end of a table's names. The magic is 0xfffffff0 in Go 1.18 and 1.19, and 0xfffffff1 later.
fn places(bytes: &[u8], numbers: Numbers) -> Option<(u64, u64)> {
    let magic = numbers.read(bytes, 0, 4)?;
    let [_, _, _, _, 0, 0, 1 | 2 | 4, size @ (4 | 8), ..] = *bytes else { return None };
    let size = usize::from(size);
    let word = |index: usize| numbers.read(bytes, 8 + index * size, size);
    let (start, end) = (word(NAMES)?, word(NAMES_END)?);
    // The names follow the header, 32-byte aligned in old tables. This distinguishes a table from the magic in code.
    let header = (8 + WORDS * size) as u64;
    let begins = (header..header + 32).contains(&start) && start < end && word(0)? > 0;
    ((0xffff_fff0..=0xffff_fff1).contains(&magic) && begins).then_some((start, end))
}

/// Splits a linker symbol into its package and the names that advisories may use, such as `Parse` or `Decoder.Decode`.
///
/// `a/b.(*T).M.func1` is a closure in the method `M`. `a/b.F.G` could be a closure in the function `F` or a method of
/// the type `F`. Both are recorded, which is safe because a type and a function in one package cannot share a name.
fn parts(name: &str) -> Option<(String, Option<String>, Option<String>)> {
    let plain = name.find('[').map_or(name, |it| name.split_at(it).0);
    let folder = plain.rfind('/').map_or(0, |it| it + 1);
    let dot = folder + plain.get(folder..)?.find('.')?;
    let (package, rest) = (name.get(..dot)?, name.get(dot + 1..)?);
    // Skip compiler-generated symbols such as `type:.eq.T`.
    if package.contains(':') {
        return None;
    }
    let rest = without_types(rest);
    let mut words = rest.split('.').map(|it| it.split('-').next().unwrap_or_default());
    let first = words.next().filter(|it| !it.is_empty())?;
    let second = words.next().filter(|it| !it.is_empty());
    let pointer = first.strip_prefix("(*").and_then(|it| it.strip_suffix(')'));
    let kind = pointer.unwrap_or(first);
    // Dots and other special characters in the last path element are escaped (`objabi.PathToPrefix`).
    let package = percent_encoding::percent_decode_str(package).decode_utf8_lossy().into_owned();
    let function = pointer.is_none().then(|| first.to_owned());
    Some((package, function, second.map(|it| format!("{kind}.{it}"))))
}

/// Strips type arguments: `Map[go.shape.int].Get` becomes `Map.Get`.
fn without_types(name: &str) -> String {
    let mut depth = 0_usize;
    let mut keep = |sign: &char| {
        match sign {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ => return depth == 0,
        }
        false
    };
    name.chars().filter(|it| keep(it)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &[&str]) -> Functions {
        let mut found = Names::default();
        names.iter().for_each(|name| found.add(name));
        found.finish("example.com/tool/cmd").unwrap()
    }

    #[test]
    fn functions_are_found_by_the_names_that_advisories_use() {
        let set = set(&[
            "golang.org/x/net/html.Parse",
            "encoding/xml.(*Decoder).Decode",
            "net/http.Header.Add",
            "gopkg.in/yaml%2ev3.Unmarshal.func1",
            "example.com/a.Map[go.shape.struct { example.com/b.X int }].Get",
            "example.com/a.(*Tree[go.shape.[]uint8]).Walk.func1.2",
            "slices.SortFunc[go.shape.[]example.com/c.Item,go.shape.int]",
            "os.(*File).Close-fm",
            "main.run",
            "type:.eq.example.com/d.T",
        ]);
        for (package, symbol) in [
            ("golang.org/x/net/html", "Parse"),
            ("encoding/xml", "Decoder.Decode"),
            ("net/http", "Header.Add"),
            ("gopkg.in/yaml.v3", "Unmarshal"),
            ("example.com/a", "Map.Get"),
            ("example.com/a", "Tree.Walk"),
            ("slices", "SortFunc"),
            ("os", "File.Close"),
            ("example.com/tool/cmd", "run"),
        ] {
            assert!(set.holds(package, symbol), "{package}.{symbol}");
            assert!(set.holds_any(package));
        }
        assert!(!set.holds_any("golang.org/x/net"));
        for (package, symbol) in [
            ("golang.org/x/net/html", "Render"),
            ("encoding/xml", "Decode"),
            ("example.com/b", "X"),
            ("example.com/d", "T"),
        ] {
            assert!(!set.holds(package, symbol), "{package}.{symbol}");
        }
    }
}

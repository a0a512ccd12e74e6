//! Tests that build whole layers and scan them.

use std::io::Write;
use std::path::Path;
use std::process::Command;

use flate2::Compression;
use flate2::write::GzEncoder;
use tar::{Builder, EntryType, Header};

use super::layer::read_limited;
use super::refused::Limits;
use super::*;

const GZIP: &str = "application/vnd.oci.image.layer.v1.tar+gzip";
const STATUS: &str = "Package: libssl3\nStatus: install ok installed\nSource: openssl\n\
                      Version: 3.0.17-1~deb12u2\n\nPackage: gone\n\
                      Status: deinstall ok config-files\nVersion: 1\n";
const RELEASE: &str = "PRETTY_NAME=\"Debian\"\nID=debian\nVERSION_ID=\"12\"\n";

fn tar(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut tar = Builder::new(Vec::new());
    for (name, content) in files {
        let mut header = Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o755);
        tar.append_data(&mut header, name, *content).unwrap();
    }
    tar.into_inner().unwrap()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn layer(files: &[(&str, &[u8])]) -> Layer {
    read_layer(GZIP, &gzip(&tar(files))[..]).unwrap()
}

fn inventory(layers: impl IntoIterator<Item = Layer>) -> Inventory {
    Inventory::from_layers(Digest::compute(b""), layers)
}

fn names(inventory: &Inventory) -> Vec<&str> {
    inventory.packages.iter().map(|it| it.name.as_str()).collect()
}

/// Builds a small Go binary with a module that is replaced by a directory.
fn go_program(folder: &Path) -> Vec<u8> {
    let write = |name: &str, text: &str| {
        let path = folder.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    };
    write(
        "go.mod",
        "module example.com/tool\ngo 1.21\nrequire example.com/part/v2 v2.3.4\n\
         replace example.com/part/v2 => ./part\n",
    );
    write("part/go.mod", "module example.com/part/v2\ngo 1.21\n");
    write(
        "part/part.go",
        "package part\ntype Tree struct{ N int }\n//go:noinline\nfunc (t *Tree) Walk() int { return t.N }\n\
         func Small(n int) int { return n * 7 }\nfunc Unused() int { return 4 }\n",
    );
    write(
        "main.go",
        "package main\nimport (\"os\"; \"example.com/part/v2\")\nvar version string\n\
         func main() { t := part.Tree{N: part.Small(len(os.Args))}; println(version, t.Walk()) }\n",
    );
    let built = Command::new("go")
        .args(["build", "-ldflags=-X main.version=1.2.3", "-o", "tool", "."])
        .current_dir(folder)
        .env("GOFLAGS", "-mod=mod")
        .env("CGO_ENABLED", "0")
        .output()
        .expect("install Go (https://go.dev/dl)");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    std::fs::read(folder.join("tool")).unwrap()
}

#[test]
fn a_layer_with_packages_and_a_binary_is_listed() {
    let folder = tempfile::tempdir().unwrap();
    let program = go_program(folder.path());
    let files = [
        ("./var/lib/dpkg/status", STATUS.as_bytes()),
        ("etc/os-release", RELEASE.as_bytes()),
        ("usr/bin/tool", &program[..]),
    ];
    let found = inventory([layer(&files)]);
    assert_eq!(found.unread, []);
    assert_eq!(found.distribution, Some(("debian".to_owned(), "12".to_owned())));
    assert_eq!(names(&found), ["libssl3", "example.com/part/v2", "example.com/tool", "stdlib"]);
    let [ssl, part, tool, _] = &found.packages[..] else { panic!() };
    assert_eq!(ssl.source, Some(("openssl".to_owned(), "3.0.17-1~deb12u2".to_owned())));
    assert_eq!((&*part.version, &*part.path), ("v2.3.4", "usr/bin/tool"));
    assert_eq!(tool.version, "v1.2.3");
    let functions = part.functions.as_ref().unwrap();
    // `Small` is inlined into `main`.
    for symbol in ["Tree.Walk", "Small"] {
        assert!(functions.holds("example.com/part/v2", symbol), "{symbol}");
    }
    assert!(functions.holds("example.com/tool", "main") && !functions.holds("fmt", "Println"));
    assert!(!functions.holds("example.com/part/v2", "Unused"));

    // Compare with the symbols that `go tool nm` reports.
    let listed = Command::new("go")
        .args(["tool", "nm", "-type", "tool"])
        .current_dir(folder.path())
        .output()
        .unwrap();
    let listed = String::from_utf8(listed.stdout).unwrap();
    let methods = listed.lines().filter_map(|line| {
        let (_, name) = line.split_once(" T ")?;
        let (package, rest) = name.split_once(".(*")?;
        let (receiver, method) = rest.split_once(").")?;
        let plain = !package.contains('%') && !rest.contains('[') && !method.contains(['.', '-']);
        plain.then(|| (package.to_owned(), format!("{receiver}.{method}")))
    });
    let methods: Vec<_> = methods.collect();
    assert!(methods.len() > 100, "{}", methods.len());
    for (package, method) in methods {
        assert!(functions.holds(&package, &method), "{package} {method}");
    }
}

#[test]
fn the_same_packages_are_found_as_syft_finds() {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata");
    for (place, file) in [
        ("var/lib/dpkg/status", "status"),
        ("lib/apk/db/installed", "installed"),
        ("var/lib/rpm/rpmdb.sqlite", "rpmdb.sqlite"),
    ] {
        let database = std::fs::read(data.join(file)).unwrap();
        let found = inventory([layer(&[(place, &database)])]);
        let lines = found.packages.into_iter().map(|package| {
            let Package { ecosystem, name, version, source, .. } = package;
            let (from, built) = source.unwrap();
            if ecosystem == Ecosystem::Rpm {
                return format!("{name} {version} {from}-{built}.src.rpm");
            }
            match (from == name, built == version) {
                (true, true) => format!("{name} {version}"),
                (_, true) => format!("{name} {version} {from}"),
                _ => format!("{name} {version} {from}@{built}"),
            }
        });
        let expected = std::fs::read_to_string(data.join("syft").join(file)).unwrap();
        // syft also lists a package without a version, which cannot be matched against advisories.
        let expected = expected.lines().filter(|it| !it.ends_with(" UNKNOWN"));
        assert_eq!(lines.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    }
}

#[test]
fn files_that_later_layers_delete_are_not_listed() {
    let status = ("var/lib/dpkg/status", STATUS.as_bytes());
    let part = |name: &str| format!("Package: {name}\nVersion: 1\n");
    let (a, b) = (part("a"), part("b"));
    let parts =
        [("var/lib/dpkg/status.d/a", a.as_bytes()), ("var/lib/dpkg/status.d/b", b.as_bytes())];
    let after = |above: &[(&str, &[u8])]| {
        let found = inventory([layer(&[status]), layer(&parts), layer(above)]);
        names(&found).join(" ")
    };
    assert_eq!(after(&[]), "a b libssl3");
    assert_eq!(after(&[("var/lib/dpkg/.wh.status", b"")]), "a b");
    assert_eq!(after(&[("var/lib/dpkg/status.d/.wh..wh..opq", b"")]), "libssl3");
    assert_eq!(after(&[("var/lib/.wh..wh..opq", b""), parts[0]]), "a");
    assert_eq!(after(&[(".wh..wh..opq", b"")]), "");
    assert_eq!(after(&[(".wh.var", b""), status]), "libssl3");
    assert_eq!(after(&[("var/lib/dpkg", b"a file in its place")]), "");
    assert_eq!(after(&[("var/lib/dpkg/status", b.as_bytes())]), "a b b");
}

#[test]
fn a_hard_linked_file_exists_while_either_link_does() {
    let mut tar = Builder::new(Vec::new());
    let mut header = Header::new_gnu();
    header.set_size(STATUS.len() as u64);
    tar.append_data(&mut header, "var/lib/dpkg/status", STATUS.as_bytes()).unwrap();
    let mut link = Header::new_gnu();
    link.set_entry_type(EntryType::Link);
    link.set_size(0);
    tar.append_link(&mut link, "other", "var/lib/dpkg/status").unwrap();
    let tar = tar.into_inner().unwrap();
    let first = || read_layer(GZIP, &tar[..]).unwrap();
    let paths = |found: Inventory| found.packages.into_iter().map(|it| it.path).collect::<Vec<_>>();
    assert_eq!(paths(inventory([first()])), ["other"]);
    assert_eq!(paths(inventory([first(), layer(&[(".wh.other", b"")])])), ["var/lib/dpkg/status"]);
}

#[test]
fn bad_layers_are_refused_or_reported_as_unread() {
    let whole = tar(&[("var/lib/dpkg/status", STATUS.as_bytes())]);
    let limits = Limits { unpacked: 1 << 20, entries: 3, kept: 1000 };
    let says = |bytes: &[u8]| read_limited(GZIP, bytes, limits).unwrap_err().to_string();
    let packed = gzip(&whole);
    assert!(says(&packed[..packed.len() / 2]).contains("copy the image again"));
    assert!(says(&whole[..700]).contains("truncated file"));
    assert!(says(&[&whole[..1024], b"no header"].concat()).contains("truncated header"));
    assert!(says(&[b'x'; 2000]).contains("invalid file header"));
    assert!(says(&gzip(&vec![0; 2 << 20])).contains("more than 1048576 bytes"));
    assert!(says(&tar(&[("a", &b""[..]); 4])).contains("more than 3 files"));
    let outside = ["../a", "../b"].map(|it| format!("{it}{}", "c".repeat(80)));
    let mut out = Builder::new(Vec::new());
    for name in outside.iter().cycle().take(3) {
        let mut header = Header::new_gnu();
        header.set_size(0);
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_cksum();
        out.append(&header, &b""[..]).unwrap();
    }
    let few = Limits { kept: 300, ..limits };
    assert!(read_limited(GZIP, &out.into_inner().unwrap()[..], few).is_err());
    let many: String = (0..9).map(|it| format!("Package: {it}\nVersion: 1\n\n")).collect();
    assert!(
        says(&tar(&[("var/lib/dpkg/status", many.as_bytes())])).contains("more than 1000 bytes")
    );

    let unread = |media_type, bytes: &[u8]| {
        let found = inventory([read_layer(media_type, bytes).unwrap()]);
        assert_eq!(found.packages, []);
        found.unread.into_iter().map(|(path, why)| format!("{path}: {why}")).collect::<String>()
    };
    assert!(unread(GZIP, b"\xfd7zXZ\0...").contains("compressed by xz"));
    assert!(unread("application/vnd.in-toto+json", b"{}").contains("in-toto"));
    for (path, content, why) in [
        ("var/lib/dpkg/status", &b"\xff\xfe"[..], "damaged database"),
        ("var/lib/rpm/rpmdb.sqlite", b"SQLite", "damaged rpm database"),
        ("var/lib/rpm/Packages", b"old", "damaged rpm database"),
        ("usr/lib/sysimage/rpm/rpmdb.sqlite-wal", b"new", "write-ahead log"),
        ("bin/a", b"\x7fELF", "damaged binary"),
        ("bin/a", &[b"\x7fELF\x02\x01", &[0; 90][..], b"UPX!"].concat(), "packed by UPX"),
    ] {
        assert!(unread(GZIP, &tar(&[(path, content)])).contains(why), "{path}");
    }
}

/// Returns a synthetic binary with crates, a function table and Go build information.
fn small_program(big_endian: bool, old: bool) -> Vec<u8> {
    let lines = "path\texample.com/a/cmd\nmod\texample.com/a\tv1.0.0\t\n";
    small_program_of(lines, big_endian, old)
}

fn small_program_of(modules: &str, big_endian: bool, old: bool) -> Vec<u8> {
    let number = |value: u64, size: usize| match big_endian {
        true => value.to_be_bytes()[8 - size..].to_vec(),
        false => value.to_le_bytes()[..size].to_vec(),
    };
    let mut bytes = b"\x7fELF\x02".to_vec();
    bytes.push(if big_endian { 2 } else { 1 });
    bytes.resize(64, 0);
    let crates = br#"{"packages":[{"name":"a","version":"1.0.0"},{"name":"b","version":"2.0.0","kind":"build"}]}"#;
    let mut encoder = flate2::write::ZlibEncoder::new(bytes, Compression::default());
    encoder.write_all(crates).unwrap();
    let mut bytes = encoder.finish().unwrap();

    let names = b"example.com/a.F\0example.com/a.(*T).M\0main.main\0";
    let (magic, start) = if old { (0xffff_fff0, 96) } else { (0xffff_fff1, 72) };
    bytes.extend(number(magic, 4));
    bytes.extend([0, 0, 1, 8]);
    for word in [3, 1, 0, start, start + names.len() as u64, 0, 0, 0] {
        bytes.extend(number(word, 8));
    }
    bytes.resize(bytes.len() + start as usize - 72, 0);
    bytes.extend(names);

    bytes.resize(bytes.len().next_multiple_of(16), 0);
    bytes.extend(b"\xff Go buildinf:\x08\x02");
    bytes.resize(bytes.len() + 16, 0);
    let modules = format!("{0}{modules}{0}", "-".repeat(16));
    for text in ["go1.26.4", &modules] {
        bytes.push(text.len() as u8);
        bytes.extend(text.as_bytes());
    }
    bytes
}

#[test]
fn binaries_of_all_architectures_and_old_compilers_are_parsed() {
    for (big_endian, old) in [(false, false), (true, false), (false, true)] {
        let found = inventory([layer(&[("a", &small_program(big_endian, old))])]);
        assert_eq!(found.unread, []);
        assert_eq!(names(&found), ["example.com/a", "stdlib", "a"]);
        let functions = found.packages[0].functions.clone().unwrap();
        assert!(functions.holds("example.com/a", "T.M"));
        assert!(functions.holds("example.com/a/cmd", "main"));

        let mut stored = cyclonedx_round(&found);
        assert_ne!(stored, found);
        stored.functions_from_bytes(&found.functions_to_bytes()).unwrap();
        assert_eq!(stored, found);
        assert!(stored.functions_from_bytes(b"damaged").is_err());
    }
}

fn cyclonedx_round(found: &Inventory) -> Inventory {
    use crate::cyclonedx::{read, write};
    read(&write(found, jiff::Timestamp::UNIX_EPOCH)).unwrap()
}

#[test]
fn a_binary_without_a_version_gets_the_images_version() {
    let dirty = "v0.0.0-20261026193227-9e0a0d3c3504+dirty";
    let program = |name: &str| small_program_of(&format!("mod\t{name}\t{dirty}\t\n"), false, false);
    let (vault, other) = (program("vault"), program("other"));
    let mut found = inventory([layer(&[("bin/vault", &vault)])]);
    assert_eq!(found.unread.len(), 1);
    found.take_version("latest");
    assert_eq!(found.unread.len(), 1);
    found.take_version("1.21.1");
    assert_eq!(found.unread, []);
    assert!(found.packages.iter().any(|it| it.name == "vault" && it.version == "v1.21.1"));

    let mut both = inventory([layer(&[("bin/vault", &vault), ("bin/other", &other)])]);
    let before = both.clone();
    both.take_version("1.21.1");
    assert_eq!(both, before);
}

#[test]
fn layers_compressed_by_zstd_are_read_with_all_their_frames() {
    use ruzstd::encoding::{CompressionLevel, compress_to_vec};
    let tar = tar(&[("a", &[7; 3000]), ("var/lib/dpkg/status", STATUS.as_bytes())]);
    let (first, second) = tar.split_at(2000);
    let skipped = [&[0x50, 0x2a, 0x4d, 0x18, 3, 0, 0, 0][..], b"abc"].concat();
    let pack = |bytes| compress_to_vec(bytes, CompressionLevel::Fastest);
    let packed = [pack(first), skipped, pack(second)].concat();
    assert_eq!(names(&inventory([read_layer(GZIP, &packed[..]).unwrap()])), ["libssl3"]);
    assert!(read_layer(GZIP, &packed[..packed.len() - 20]).is_err());
}

#[test]
fn all_paths_resolve_inside_the_image_or_are_skipped() {
    let long = format!("{}/var/lib/dpkg/status", "a".repeat(300));
    let mut tar = Builder::new(Vec::new());
    tar.append_pax_extensions([("path", &b"var/lib/dpkg/status.d/pax"[..])]).unwrap();
    for name in ["short", "/var/lib/dpkg/status.d/absolute", "../../var/lib/dpkg/status", &long] {
        let mut header = Header::new_gnu();
        header.set_size(STATUS.len() as u64);
        if name.len() < 100 {
            // Write the raw name, because the `tar` crate rejects invalid ones.
            header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
            header.set_cksum();
            tar.append(&header, STATUS.as_bytes()).unwrap();
        } else {
            tar.append_data(&mut header, name, STATUS.as_bytes()).unwrap();
        }
    }
    let found = inventory([read_layer(GZIP, &tar.into_inner().unwrap()[..]).unwrap()]);
    let paths: Vec<_> = found.packages.iter().map(|it| it.path.as_str()).collect();
    assert_eq!(paths, ["var/lib/dpkg/status.d/absolute", "var/lib/dpkg/status.d/pax"]);
    assert_eq!(found.unread[0].0, "../../var/lib/dpkg/status");
}

#[test]
fn a_sparse_ten_gigabyte_file_is_skipped_quickly() {
    use std::os::unix::fs::FileExt;
    let folder = tempfile::tempdir().unwrap();
    let sparse = std::fs::File::create(folder.path().join("status")).unwrap();
    for place in 0..40 {
        sparse.write_all_at(STATUS.as_bytes(), place << 28).unwrap();
    }
    std::fs::write(folder.path().join("part"), STATUS).unwrap();
    let program = std::fs::File::create(folder.path().join("program")).unwrap();
    for (place, bytes) in [(0, b"\x7fELF"), (1 << 20, b"more")] {
        program.write_all_at(bytes, place).unwrap();
    }
    for format in ["gnu", "posix"] {
        let packed = Command::new("tar")
            .args(["-c", "-S", "--format", format, "--transform", "s,^,var/lib/dpkg/,"])
            .args(["--transform", "s,part,status.d/part,", "status", "part", "program"])
            .current_dir(folder.path())
            .output()
            .unwrap();
        let found = inventory([read_layer(GZIP, &packed.stdout[..]).unwrap()]);
        assert_eq!(names(&found), ["libssl3"], "{format}");
        let paths = ["var/lib/dpkg/program", "var/lib/dpkg/status"];
        assert_eq!(found.unread.iter().map(|it| &it.0).collect::<Vec<_>>(), paths);
        assert!(found.unread[1].1.contains("sparse"));
    }
}

/// Returns an ndb database with the same content as the SQLite one.
fn own_database() -> Vec<u8> {
    let database = include_bytes!("../../testdata/rpmdb.sqlite");
    let (mut list, mut headers) = (b"RpmP".to_vec(), Vec::new());
    let mut number = 0_u32;
    for word in [0_u32, 1, 1, 0, 0, 0, 0] {
        list.extend(word.to_le_bytes());
    }
    let rows = sqlite::Database::new(database).unwrap().rows(b"Packages", |row| {
        let [_, sqlite::Value::Bytes(header), ..] = row else { panic!() };
        number += 1;
        list.extend(b"Slot");
        for word in [number, (4096 + headers.len() as u32) / 16, 0] {
            list.extend(word.to_le_bytes());
        }
        headers.extend(b"BlbS");
        for word in [number, 0, header.len() as u32] {
            headers.extend(word.to_le_bytes());
        }
        headers.extend(*header);
        headers.resize(headers.len().next_multiple_of(16), 0);
    });
    rows.unwrap();
    while list.len() < 4096 {
        list.extend(b"Slot\0\0\0\0\0\0\0\0\0\0\0\0");
    }
    [list, headers].concat()
}

#[test]
fn older_rpm_databases_are_read_too() {
    let packages =
        |bytes: &[u8]| names(&inventory([layer(&[("var/lib/rpm/Packages", bytes)])])).join(" ");
    assert_eq!(packages(include_bytes!("../../testdata/Packages")), "libuuid");
    assert_eq!(packages(&own_database()), packages(include_bytes!("../../testdata/rpmdb.sqlite")));
}

/// Returns a layer in which every byte is significant.
fn dense() -> Vec<u8> {
    tar(&[
        ("a", &small_program(false, false)),
        ("etc/os-release", RELEASE.as_bytes()),
        ("lib/apk/db/installed", b"P:musl\nV:1\no:musl\n\n"),
        ("var/lib/dpkg/status", STATUS.as_bytes()),
    ])
}

proptest::proptest! {
    #[test]
    fn damaged_layers_never_cause_a_panic(changes: [(usize, u8); 3], end: usize) {
        for packed in [false, true] {
            let mut bytes = if packed { gzip(&dense()) } else { dense() };
            for (place, byte) in changes {
                let place = place % bytes.len();
                bytes[place] = byte;
            }
            let _ = read_layer(GZIP, &bytes[..]);
            let _ = read_layer(GZIP, &bytes[..end % bytes.len()]);
        }
    }

    #[test]
    fn arbitrary_binaries_never_cause_a_panic(changes: [(usize, u8); 3], end: usize) {
        let mut bytes = small_program(false, false);
        for (place, byte) in changes {
            let place = place % bytes.len();
            bytes[place] = byte;
        }
        let _ = layer(&[("a", &bytes)]);
        let _ = layer(&[("a", &bytes[..end % bytes.len()])]);
    }

    #[test]
    fn arbitrary_rpm_databases_never_cause_a_panic(changes: [(usize, u8); 3], early: [(u8, u8); 2], end: usize) {
        let (new, old) = (include_bytes!("../../testdata/rpmdb.sqlite"), include_bytes!("../../testdata/Packages"));
        for mut bytes in [new.to_vec(), old.to_vec(), own_database()] {
            // The first bytes of a page matter most.
            let early = early.map(|(place, byte)| {
                (usize::from(place % 8) * 4096 + usize::from(place / 8), byte)
            });
            for (place, byte) in changes.into_iter().chain(early) {
                let place = place % bytes.len();
                bytes[place] = byte;
            }
            let _ = rpm::read(&mut &bytes[..]);
            let _ = rpm::read(&mut &bytes[..end % bytes.len()]);
        }
    }

    #[test]
    fn any_inventory_round_trips_through_its_document(names: Vec<String>, path: String) {
        let mut found = Inventory { unread: vec![(path.clone(), path.clone())], ..Inventory::default() };
        found.packages = names
            .into_iter()
            .map(|name| Package {
                ecosystem: Ecosystem::Go,
                version: name.clone(),
                source: Some((name.clone(), path.clone())),
                name,
                path: path.clone(),
                functions: None, origin: Origin::Release,
            })
            .collect();
        found.packages.sort();
        assert_eq!(cyclonedx_round(&found), found);
    }
}

#[test]
fn a_standalone_binary_is_listed_like_one_in_an_image() {
    let folder = tempfile::tempdir().unwrap();
    let program = go_program(folder.path());
    let alone = read_program("bin/tool", program.len() as u64, &program[..]).unwrap();
    let within = inventory([layer(&[("bin/tool", &program)])]);
    assert!(!alone.packages.is_empty());
    assert_eq!(Inventory { image: within.image, ..alone }, within);
}

use super::*;

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned()).collect()
}

#[test]
fn a_file_is_replaced_with_its_mode_and_no_temporary_file_remains() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tls.key");
    replace(&path, b"one", PUBLIC).unwrap();
    assert_eq!(mode(&path), PUBLIC);
    replace(&path, b"two", PRIVATE).unwrap();
    assert_eq!(read(&path).unwrap().unwrap(), b"two");
    assert_eq!(mode(&path), PRIVATE);
    assert_eq!(names(folder.path()), ["tls.key"]);
}

#[test]
fn creating_never_overwrites_an_existing_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("keys-1");
    assert!(create(&path, b"first").unwrap());
    assert!(!create(&path, b"second").unwrap());
    assert_eq!(read(&path).unwrap().unwrap(), b"first");
    assert_eq!(mode(&path), PRIVATE);
    assert_eq!(names(folder.path()), ["keys-1"]);
}

#[test]
fn neither_file_changes_when_one_cannot_be_written() {
    let folder = tempfile::tempdir().unwrap();
    let (first, second) = (folder.path().join("tls.key"), folder.path().join("gone/tls.crt"));
    replace(&first, b"old", PRIVATE).unwrap();
    let both: [(&Path, &[u8], u32); 2] = [(&first, b"new", PRIVATE), (&second, b"new", PUBLIC)];
    let error = replace_together(&both).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotFound);
    assert!(error.to_string().contains("gone"), "{error}");
    assert_eq!(read(&first).unwrap().unwrap(), b"old");
    assert_eq!(names(folder.path()), ["tls.key"]);
}

#[test]
fn nested_directories_are_created_private() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a/b");
    make_private_folder(&path).unwrap();
    make_private_folder(&path).unwrap();
    assert_eq!((mode(&path), mode(&folder.path().join("a"))), (0o700, 0o700));
    fs::write(folder.path().join("file"), "").unwrap();
    assert!(make_private_folder(&folder.path().join("file")).is_err());
}

#[test]
fn a_missing_file_is_an_error_only_if_its_directory_is_missing() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("file");
    assert_eq!(read(&path).unwrap(), None);
    assert_eq!(read_in_existing_dir(&path).unwrap(), None);
    remove(&path).unwrap();
    let lost = folder.path().join("gone/file");
    assert_eq!(read(&lost).unwrap(), None);
    assert!(read_in_existing_dir(&lost).is_err());
}

#[test]
fn a_leftover_temporary_file_is_recognised_by_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let left = stage(&folder.path().join("state.json"), b"{", PRIVATE).unwrap().keep().unwrap().1;
    let name = left.file_name().unwrap().to_str().unwrap();
    assert!(is_temporary_of("state.json", name), "{name}");
    for other in ["state.json", "state.json.new", ".state.json", ".cluster.yaml.x.new"] {
        assert!(!is_temporary_of("state.json", other), "{other}");
    }
}

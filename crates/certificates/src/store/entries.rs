//! An in-memory store for entries that are read and written as a whole. The caller fetches them, passes them in, and
//! saves them if they changed.

use std::collections::BTreeMap;

use zeroize::Zeroizing;

use super::{Access, FileError, Location, PemStore, StoreName};

/// Entries by name. Does not implement `Debug`, because it holds keys.
///
/// Nothing is persisted until the caller saves the entries. On a write conflict, discard them and everything derived
/// from them, and retry with the current entries.
pub struct Entries {
    title: String,
    data: BTreeMap<String, Zeroizing<Vec<u8>>>,
    changed: bool,
}

impl Entries {
    /// Wraps fetched entries. Errors refer to their holder as `the` followed by `title`, such as
    /// `Secret vault-authority in the namespace vault-operations`.
    pub fn new(title: impl Into<String>, data: BTreeMap<String, Zeroizing<Vec<u8>>>) -> Self {
        Self { title: title.into(), data, changed: false }
    }

    /// Returns whether the entries have changed and must be saved.
    pub fn changed(&self) -> bool {
        self.changed
    }

    /// Returns all entries.
    pub fn data(&self) -> &BTreeMap<String, Zeroizing<Vec<u8>>> {
        &self.data
    }

    /// Returns all entries, for saving.
    pub fn into_data(self) -> BTreeMap<String, Zeroizing<Vec<u8>>> {
        self.data
    }

    /// Returns a copy with only the entries that `keep` accepts.
    pub(crate) fn copy_of(&self, keep: impl Fn(&str) -> bool) -> Self {
        let kept = self.data.iter().filter(|(name, _)| keep(name));
        let data: BTreeMap<_, _> = kept.map(|(name, text)| (name.clone(), text.clone())).collect();
        let changed = self.changed || data.len() != self.data.len();
        Self { title: self.title.clone(), data, changed }
    }
}

impl PemStore for Entries {
    fn prepare(&mut self) -> Result<(), FileError> {
        Ok(())
    }

    fn read(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, FileError> {
        Ok(self.data.get(name).cloned())
    }

    fn write(&mut self, name: &str, bytes: &[u8], _access: Access) -> Result<(), FileError> {
        let present = self.data.get(name).map(|text| text.as_slice());
        if present != Some(bytes) {
            self.data.insert(name.to_owned(), Zeroizing::new(bytes.to_vec()));
            self.changed = true;
        }
        Ok(())
    }

    fn write_pair(
        &mut self,
        key: (&str, &[u8]),
        certificate: (&str, &[u8]),
    ) -> Result<(), FileError> {
        self.write(key.0, key.1, Access::Private)?;
        self.write(certificate.0, certificate.1, Access::Public)
    }

    fn remove(&mut self, name: &str) -> Result<(), FileError> {
        self.changed |= self.data.remove(name).is_some();
        Ok(())
    }

    fn location(&self, name: &str) -> Location {
        Location::new(StoreName::Entries(self.title.clone()), name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries() -> Entries {
        let data = [("a.crt", "one"), ("b.crt", "two")];
        let text = |text: &str| Zeroizing::new(text.as_bytes().to_vec());
        Entries::new(
            "Secret s",
            data.map(|(name, content)| (name.to_owned(), text(content))).into(),
        )
    }

    #[test]
    fn only_different_content_counts_as_a_change() {
        let mut entries = entries();
        entries.write("a.crt", b"one", Access::Public).unwrap();
        assert!(!entries.changed());
        entries.write("a.crt", b"three", Access::Public).unwrap();
        assert!(entries.changed());
        assert_eq!(entries.read("a.crt").unwrap().unwrap().as_slice(), b"three");
    }

    #[test]
    fn a_copy_that_omits_entries_counts_as_changed() {
        assert!(!entries().copy_of(|_| true).changed());
        let fewer = entries().copy_of(|name| name == "a.crt");
        assert!(fewer.changed());
        assert_eq!(fewer.into_data().into_keys().collect::<Vec<_>>(), ["a.crt"]);
    }
}

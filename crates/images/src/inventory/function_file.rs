//! Stores the functions of all binaries in an image, in one file that accompanies its SBOM.

use std::collections::BTreeMap;

use super::{Ecosystem, Functions, Inventory, NoFunctions};

impl Inventory {
    /// Serializes the path and functions of each binary, each with a length prefix.
    pub fn functions_to_bytes(&self) -> Vec<u8> {
        let sets: BTreeMap<_, _> = self
            .packages
            .iter()
            .filter_map(|it| Some((it.path.as_bytes(), it.functions.as_ref()?.to_bytes())))
            .collect();
        let parts = sets.into_iter().flat_map(|(path, set)| [path, set]);
        parts.fold(Vec::new(), |mut bytes, part| {
            bytes.extend((part.len() as u64).to_le_bytes());
            bytes.extend(part);
            bytes
        })
    }

    /// Restores the functions to the packages of each binary.
    ///
    /// # Errors
    /// Fails if the bytes are damaged.
    pub fn functions_from_bytes(&mut self, mut bytes: &[u8]) -> Result<(), NoFunctions> {
        let mut next = || {
            let (length, rest) = bytes.split_first_chunk()?;
            let length = usize::try_from(u64::from_le_bytes(*length)).ok()?;
            let (part, rest) = rest.split_at_checked(length)?;
            bytes = rest;
            Some(part)
        };
        let mut sets = BTreeMap::new();
        while let Some(path) = next() {
            let set = Functions::from_bytes(next().ok_or(NoFunctions)?)?;
            sets.insert(String::from_utf8_lossy(path).into_owned(), set);
        }
        if !bytes.is_empty() {
            return Err(NoFunctions);
        }
        for package in self.packages.iter_mut().filter(|it| it.ecosystem == Ecosystem::Go) {
            package.functions = sets.get(&package.path).cloned();
        }
        Ok(())
    }
}

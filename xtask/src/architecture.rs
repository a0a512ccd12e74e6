//! The supported CPU architectures.

/// A CPU architecture.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Architecture {
    X86_64,
    Aarch64,
}

impl Architecture {
    pub(crate) const ALL: [Self; 2] = [Self::X86_64, Self::Aarch64];

    /// Returns the host's architecture.
    pub(crate) fn own() -> Result<Self, String> {
        Self::from_name(std::env::consts::ARCH)
    }

    fn from_name(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|it| it.name() == name);
        found.ok_or_else(|| format!("unsupported architecture {name}: use x86-64 or 64-bit ARM"))
    }

    /// Returns the name used by Rust, Python and `uname`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::X86_64 => "x86_64",
            Self::Aarch64 => "aarch64",
        }
    }

    /// Returns the name used by Debian and container registries.
    pub(crate) const fn short(self) -> &'static str {
        match self {
            Self::X86_64 => "amd64",
            Self::Aarch64 => "arm64",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processors_are_known_by_the_name_that_rust_has_for_them() {
        assert_eq!(Architecture::from_name("aarch64"), Ok(Architecture::Aarch64));
        assert!(Architecture::from_name("riscv64").is_err());
    }
}

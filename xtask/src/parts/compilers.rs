//! Cross-compilers.

use super::debian::Debian;
use crate::architecture::Architecture;

/// The cross-compilation packages for each target architecture.
const FOR_BUILDING: [(Architecture, [Debian; 2]); 2] = [
    (
        Architecture::X86_64,
        [
            Debian {
                probe: &["x86_64-linux-gnu-gcc", "--version"],
                package: "gcc-x86-64-linux-gnu",
                purpose: "a C compiler for x86-64",
            },
            Debian {
                probe: &["test", "-e", "/usr/x86_64-linux-gnu/lib/libc.a"],
                package: "libc6-dev-amd64-cross",
                purpose: "the C library for x86-64",
            },
        ],
    ),
    (
        Architecture::Aarch64,
        [
            Debian {
                probe: &["aarch64-linux-gnu-gcc", "--version"],
                package: "gcc-aarch64-linux-gnu",
                purpose: "a C compiler for 64-bit ARM",
            },
            Debian {
                probe: &["test", "-e", "/usr/aarch64-linux-gnu/lib/libc.a"],
                package: "libc6-dev-arm64-cross",
                purpose: "the C library for 64-bit ARM",
            },
        ],
    ),
];

/// Installs the cross-compiler for a foreign architecture.
pub(crate) fn install(architecture: Architecture) -> Result<(), String> {
    let mut parts = FOR_BUILDING.iter().filter(|(of, _)| *of == architecture);
    parts.try_for_each(|(_, parts)| parts.iter().try_for_each(Debian::install))
}

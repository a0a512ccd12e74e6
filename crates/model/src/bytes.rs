//! Formats byte counts as Kubernetes quantities (`10Gi`), or rounded (`1.5 GiB`).

use std::fmt;

/// Displays a byte count in the largest binary unit that divides it evenly.
pub struct Binary(pub u64);

impl fmt::Display for Binary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.0;
        let units = ["Ti", "Gi", "Mi", "Ki"].into_iter().zip([40, 30, 20, 10]);
        let mut fitting = units.filter(|(_, shift)| bytes > 0 && bytes.trailing_zeros() >= *shift);
        match fitting.next() {
            Some((unit, shift)) => write!(f, "{}{unit}", bytes >> shift),
            None => write!(f, "{bytes}"),
        }
    }
}

/// Displays a byte count for people, with one decimal.
pub struct Rounded(pub u64);

impl fmt::Display for Rounded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let units = [("TiB", 40), ("GiB", 30), ("MiB", 20)];
        let (unit, shift) =
            units.into_iter().find(|(_, shift)| self.0 >> shift > 0).unwrap_or(("KiB", 10));
        write!(f, "{:.1} {unit}", self.0 as f64 / (1_u64 << shift) as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_uses_the_largest_unit_that_gives_a_whole_number() {
        for (bytes, text) in [
            (10 << 30, "10Gi"),
            (1 << 40, "1Ti"),
            (256 << 20, "256Mi"),
            (1536 << 20, "1536Mi"),
            (10_000_000_000, "9765625Ki"),
            (1001, "1001"),
            (0, "0"),
        ] {
            assert_eq!(Binary(bytes).to_string(), text);
        }
    }
}

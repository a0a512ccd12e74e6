//! Resource requests and limits of a server's container on Kubernetes.

use std::fmt;

/// Requests and limits of one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resources {
    /// The reserved resources.
    pub requests: Requests,
    /// The maximum resources; never below the requests.
    pub limits: Limits,
}

/// The resource requests of one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requests {
    /// The CPU request.
    pub cpu: Cpu,
    /// The memory request, in bytes.
    pub memory: u64,
}

/// The resource limits of one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// The CPU limit; `None` for unlimited.
    pub cpu: Option<Cpu>,
    /// The memory limit, in bytes. Kubernetes kills a server that exceeds it.
    pub memory: u64,
}

impl Default for Resources {
    fn default() -> Self {
        Self {
            requests: Requests { cpu: Cpu(100), memory: 256 << 20 },
            limits: Limits { cpu: None, memory: 1 << 30 },
        }
    }
}

/// A CPU quantity, in millicores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cpu(u32);

impl Cpu {
    /// Parses a Kubernetes CPU quantity: `500m`, `2` or `0.5`. Kubernetes supports no precision finer than `1m`.
    pub fn new(text: &str) -> Option<Self> {
        let whole = |digits: &str| {
            let number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
            number.then(|| digits.parse::<u32>().ok()).flatten()
        };
        if let Some(thousandths) = text.strip_suffix('m') {
            return whole(thousandths).map(Self);
        }
        let (processors, part) = match text.split_once('.') {
            Some((processors, part)) if (1..=3).contains(&part.len()) => {
                (processors, whole(&format!("{part:0<3}"))?)
            }
            Some(_) => return None,
            None => (text, 0),
        };
        whole(processors)?.checked_mul(1000)?.checked_add(part).map(Self)
    }

    /// Returns the quantity in millicores.
    pub fn thousandths(self) -> u32 {
        self.0
    }
}

/// Uses Kubernetes' canonical form, so that a written value reads back unchanged.
impl fmt::Display for Cpu {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0 / 1000, self.0 % 1000) {
            (processors, 0) => write!(f, "{processors}"),
            _ => write!(f, "{}m", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_quantities_are_parsed_and_formatted_as_in_kubernetes() {
        for (text, shown) in [
            ("100m", "100m"),
            ("2", "2"),
            ("2000m", "2"),
            ("0.5", "500m"),
            ("1.25", "1250m"),
            ("0.001", "1m"),
            ("0", "0"),
        ] {
            assert_eq!(Cpu::new(text).map(|cpu| cpu.to_string()).as_deref(), Some(shown), "{text}");
        }
        for wrong in ["", "m", "-1", "+1", "1.", ".5", "0.0005", "1.5m", "1e3", "2Gi", "5000000"] {
            assert_eq!(Cpu::new(wrong), None, "{wrong}");
        }
    }
}

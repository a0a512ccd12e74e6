//! Human-readable messages for a verdict.

use std::fmt;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::Version;
use vaultyard_model::cluster::Severity;
use vaultyard_model::duration::Short;

use super::{Excess, Exemption, Note, Refusal, Verdict};
use crate::servers;
use crate::versions::untagged_commit;

const DAY: u64 = 24 * 60 * 60;

/// A duration, displayed in days where possible.
struct Period(Duration);

impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.as_secs() {
            DAY => f.write_str("1 day"),
            seconds if seconds >= DAY && seconds % DAY == 0 => write!(f, "{} days", seconds / DAY),
            _ => Short(self.0).fmt(f),
        }
    }
}

/// A time, displayed as a date only.
struct Day(Timestamp);

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.strftime("%Y-%m-%d").fmt(f)
    }
}

impl Verdict {
    /// Returns one sentence with the reason for refusal and the remedy, or `None` if the image is allowed.
    pub fn sentence(&self, image: &str) -> Option<String> {
        let first = self.refusals.first()?;
        let others = match self.refusals.len() - 1 {
            0 => String::new(),
            1 => "; there is 1 more reason".to_owned(),
            more => format!("; there are {more} more reasons"),
        };
        Some(format!(
            "{image} is refused: {first}; {}{others}",
            first.remedy(self.upgrade.as_ref())
        ))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Vulnerable { finding, why, expired } => {
                let package = &finding.package;
                let (id, severity) = (&finding.id, finding.severity);
                let severity = match severity {
                    Severity::Unknown => "not rated, counts as high".to_owned(),
                    rated => rated.to_string(),
                };
                write!(f, "{id} ({severity}) in {} {} {why}", package.name, package.version)?;
                match expired {
                    None => Ok(()),
                    Some(it) => {
                        write!(
                            f,
                            ", and the exception by {} expired on {}",
                            it.owner,
                            Day(it.expires)
                        )
                    }
                }
            }
            Self::NotSigned { signers } => {
                f.write_str("it has no valid signature by ")?;
                for (at, signer) in signers.iter().enumerate() {
                    let between = if at == 0 { "" } else { " or " };
                    write!(f, "{between}{}", signer.display())?;
                }
                Ok(())
            }
            Self::PackagesUnread { path, why } if path.is_empty() => {
                write!(f, "one of its layers cannot be read ({why})")
            }
            Self::PackagesUnread { path, why } => {
                write!(f, "its package database {path} cannot be read ({why})")
            }
            Self::NoAdvisories { ecosystem, .. } => {
                write!(f, "there are no advisories for its {} packages", ecosystem.as_str())
            }
            Self::OldAdvisories { ecosystem, updated, limit, .. } => write!(
                f,
                "the advisories for its {} packages date from {}, and the maximum age is {}",
                ecosystem.as_str(),
                Day(*updated),
                Period(*limit)
            ),
            Self::OldImage { created, limit } => {
                write!(
                    f,
                    "it was built on {}, and the maximum age is {}",
                    Day(*created),
                    Period(*limit)
                )
            }
            Self::AgeUnknown { limit } => {
                write!(f, "it has no build date, and the maximum age is {}", Period(*limit))
            }
            Self::ScanIncomplete { why } => write!(f, "the policy requires Google's scan: {why}"),
        }
    }
}

impl Refusal {
    /// Returns the remedy for this refusal. `upgrade` is [`Verdict::upgrade`].
    fn remedy(&self, upgrade: Option<&Version>) -> String {
        match self {
            Self::Vulnerable { finding, .. } => match &finding.fixed {
                Some(fixed) if finding.package.name == "stdlib" => {
                    format!("use an image built with Go {fixed} or later")
                }
                Some(fixed) => {
                    let name = &finding.package.name;
                    let is_server = servers::software(&finding.package).is_some();
                    match (upgrade, untagged_commit(fixed)) {
                        (Some(version), _) if is_server => {
                            format!("use an image with {name} {version} or later")
                        }
                        (_, Some(time)) if is_server => {
                            format!("use a version that was released after {}", Day(time))
                        }
                        _ => format!("use an image with {name} {fixed} or later"),
                    }
                }
                None => {
                    "no fix is available: use an image without the package, or add an exception to \
                     the policy's `allowed`"
                        .to_owned()
                }
            },
            Self::NotSigned { .. } => "sign it, or use a signed image".to_owned(),
            Self::PackagesUnread { .. } => "use an image that can be scanned completely".to_owned(),
            Self::NoAdvisories { source: None, .. } => {
                "use an image based on Alpine, Debian, Ubuntu, Red Hat, AlmaLinux or Rocky Linux"
                    .to_owned()
            }
            Self::NoAdvisories { .. } | Self::OldAdvisories { .. } => {
                "update the advisories".to_owned()
            }
            Self::OldImage { .. } => "use a newer image".to_owned(),
            Self::AgeUnknown { .. } => {
                "use an image with a build date, or remove the limit from the policy".to_owned()
            }
            Self::ScanIncomplete { .. } => {
                "try again once the scan has a result, or set the policy's `incompleteScan` to warn"
                    .to_owned()
            }
        }
    }
}

impl fmt::Display for Excess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exploited => f.write_str("is known to be exploited"),
            Self::Fixable { limit } => write!(f, "is fixable and worse than {limit}"),
            Self::Unfixable { limit } => write!(f, "is worse than {limit}"),
        }
    }
}

impl fmt::Display for Exemption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotInProgram => f.write_str("the binary does not contain the function"),
            Self::Stated { author, status, why, .. } => {
                write!(f, "{status} according to {author}")?;
                why.iter().try_for_each(|why| write!(f, ": {why}"))
            }
            Self::WithinLimit { limit } => write!(f, "not worse than {limit}"),
            Self::Allowed(it) => write!(f, "allowed until {} by {}", Day(it.expires), it.owner),
            Self::Grace { until } => write!(f, "new, refused from {}", Day(*until)),
            Self::OnlyBuiltIn => f.write_str("only in Vaultyard's version table"),
            Self::StaleVersion => f.write_str("built from a directory, so its version is unknown"),
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AllowanceEnds(it) => {
                write!(f, "{} is allowed only until {} by {}", it.id, Day(it.expires), it.owner)
            }
            Self::Unread { path, why } => write!(f, "{path} could not be read ({why})"),
            Self::NotLookedUp { what, why } => {
                write!(f, "{what} was not checked for vulnerabilities: {why}")
            }
            Self::ScanIncomplete { why } => write!(f, "Google's findings may be incomplete: {why}"),
            Self::NoExploitData => f.write_str(
                "cannot identify known exploited vulnerabilities: the KEV catalogue is missing",
            ),
            Self::OldExploitData { updated } => write!(
                f,
                "cannot identify recently exploited vulnerabilities: the KEV catalogue dates from {}",
                Day(*updated)
            ),
            Self::SkippedRecords { source, count } => {
                write!(
                    f,
                    "invalid records were skipped, wholly or in part, when {source} was imported: {count}"
                )
            }
            Self::OnlyBuiltIn { server, ids } => write!(
                f,
                "Vaultyard's version table lists vulnerabilities in {server} that OSV does not report: {} (set \
                 `builtInAdvisories: enforce` in the policy to refuse them)",
                ids.join(", ")
            ),
        }
    }
}

//! Decides when storage, leases or tokens are close to becoming a problem.

use vaultyard_model::bytes::Rounded;
use vaultyard_model::observed::Observed;
use vaultyard_model::status::{Condition, ConditionType, Remedy, ServerStatus};
use vaultyard_model::storage::StorageUsage;

/// The advisory limit, above which servers log warnings (OpenBao, "Limits and maximums", "Lease limits";
/// `maxLeaseThreshold` in `vault/expiration.go`). Every token that expires has a lease.
const LEASE_LIMIT: u64 = 256_000;
/// The number of leases or tokens from which `status` warns.
const MANY_LEASES: u64 = 200_000;
/// Less reclaimable space is not worth replacing every server for. Raft's log alone frees some at each truncation.
const MUCH_RECLAIMABLE: u64 = 256 << 20;

/// Returns whether listing all tokens is cheap: the server reads and audits each one. The lease count alone does not
/// show that, because it starts at zero while a new leader loads the leases.
pub fn can_list_tokens(usage: StorageUsage) -> bool {
    usage.leases.is_some_and(|leases| leases <= 1_000)
        && usage.size_bytes.is_some_and(|size| size <= 64 << 20)
}

/// Returns the condition `WithinCapacity`, or `None` until a server has been measured.
pub(crate) fn condition(servers: &[ServerStatus], seen: &Observed) -> Option<Condition> {
    let measured = servers.iter().filter_map(|server| {
        let free = seen.servers.get(&server.name).and_then(|seen| seen.free_bytes);
        Some(Measured { server: server.name.as_str(), usage: server.storage?, free })
    });
    judge(&measured.collect::<Vec<_>>())
}

struct Measured<'a> {
    server: &'a str,
    usage: StorageUsage,
    /// The free space on the server's disk, in bytes.
    free: Option<u64>,
}

/// A condition's reason and message.
type Warning = (&'static str, String);

fn judge(servers: &[Measured<'_>]) -> Option<Condition> {
    servers.first()?;
    // The servers hold the same data, so one example of each problem is enough.
    let checks = [low_disk_space, many_leases, much_reclaimable];
    let warnings = checks.into_iter().filter_map(|check| servers.iter().find_map(check));
    let (reasons, messages): (Vec<_>, Vec<_>) = warnings.unzip();
    let (reason, message) = match reasons.first() {
        Some(reason) => (*reason, messages.join("; ")),
        None => ("Sufficient", "storage, leases and tokens are within their limits".to_owned()),
    };
    let remedy = servers.iter().find_map(much_reclaimable).map(|_| Remedy::Compact);
    Some(
        Condition::new(ConditionType::WithinCapacity, reasons.is_empty(), reason, message)
            .with_remedy(remedy),
    )
}

/// A server that receives a snapshot writes a second database next to its own.
fn low_disk_space(Measured { server, usage, free }: &Measured<'_>) -> Option<Warning> {
    let (size, free) = (usage.size_bytes?, (*free)?);
    let message = format!(
        "{server} stores {} and has only {} free, which may be too little for a restore: enlarge its disk",
        Rounded(size),
        Rounded(free)
    );
    (free < size).then_some(("LowDiskSpace", message))
}

fn many_leases(Measured { usage, .. }: &Measured<'_>) -> Option<Warning> {
    let counts = [("ManyLeases", "leases", usage.leases), ("ManyTokens", "tokens", usage.tokens)];
    counts.into_iter().find_map(|(reason, noun, count)| {
        let count = count.filter(|count| *count >= MANY_LEASES)?;
        let message = format!(
            "the cluster has {count} {noun}, and performance can degrade above {LEASE_LIMIT}: shorten TTLs, reuse \
             tokens, or issue batch tokens"
        );
        Some((reason, message))
    })
}

fn much_reclaimable(Measured { server, usage, .. }: &Measured<'_>) -> Option<Warning> {
    let (size, unused) = (usage.size_bytes?, usage.reclaimable_bytes?);
    let message = format!(
        "{} of the {} that {server} stores is reclaimable: run `vaultyard compact`",
        Rounded(unused),
        Rounded(size)
    );
    (unused >= MUCH_RECLAIMABLE.max(size / 2)).then_some(("ReclaimableSpace", message))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    fn usage(size: u64, reclaimable: u64, leases: u64, tokens: u64) -> StorageUsage {
        let [size_bytes, reclaimable_bytes, leases, tokens] =
            [size, reclaimable, leases, tokens].map(Some);
        StorageUsage { size_bytes, reclaimable_bytes, leases, tokens }
    }

    /// Judges a cluster whose first server has no measurements.
    fn judged(usage: StorageUsage, free: u64) -> Condition {
        let unknown = Measured { server: "vault-0", usage: StorageUsage::default(), free: Some(0) };
        judge(&[unknown, Measured { server: "vault-1", usage, free: Some(free) }]).unwrap()
    }

    #[test]
    fn each_warning_starts_at_its_threshold() {
        for (usage, free, reason) in [
            (usage(GIB, GIB / 2 - 1, 199_999, 199_999), GIB, "Sufficient"),
            (usage(GIB, 0, 0, 0), GIB - 1, "LowDiskSpace"),
            (usage(GIB, 0, 200_000, 0), GIB, "ManyLeases"),
            (usage(GIB, 0, 0, 200_000), GIB, "ManyTokens"),
            (usage(GIB, GIB / 2, 0, 0), GIB, "ReclaimableSpace"),
            (usage(GIB / 4, GIB / 4 - 1, 0, 0), GIB, "Sufficient"),
        ] {
            let condition = judged(usage, free);
            assert_eq!((condition.reason, condition.holds), (reason, reason == "Sufficient"));
        }
        assert_eq!(judge(&[]), None);
    }

    #[test]
    fn the_message_has_every_warning_and_its_remedy() {
        let message = judged(usage(4 * GIB, 3 * GIB, 1_000_000, 900_000), GIB).message;
        for part in [
            "vault-1 stores 4.0 GiB and has only 1.0 GiB free",
            "has 1000000 leases",
            "3.0 GiB of the 4.0 GiB that vault-1 stores is reclaimable: run `vaultyard compact`",
        ] {
            assert!(message.contains(part), "{message}");
        }
    }

    #[test]
    fn tokens_are_not_listed_while_a_large_cluster_loads_its_leases() {
        assert!(can_list_tokens(usage(1 << 20, 0, 10, 0)));
        assert!(!can_list_tokens(usage(1 << 20, 0, 1_001, 0)));
        assert!(!can_list_tokens(usage(GIB, 0, 10, 0)));
        assert!(!can_list_tokens(StorageUsage::default()));
    }
}

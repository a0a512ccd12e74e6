//! Summarises the requests that were held while servers were replaced.

use vaultyard_api::Waits;

/// Describes the requests held since each proxy's earlier count. Returns `None` if a proxy's counter was reset.
pub fn said(proxies: impl IntoIterator<Item = (u64, Waits)>) -> Option<String> {
    let (mut held, mut longest) = (0, 0_f64);
    for (before, now) in proxies {
        held += now.held.checked_sub(before)?;
        longest = longest.max(now.longest_seconds);
    }
    Some(match held {
        0 => "no request was held\n".to_owned(),
        1 => format!("1 request was held, for {longest:.2} s\n"),
        held => format!("{held} requests were held, for {longest:.2} s at most\n"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_holds_of_all_proxies_are_summarised_in_one_sentence() {
        let now = |held, longest_seconds| Waits { held, longest_seconds };
        let all = [(2, now(5, 0.25)), (0, now(1, 1.5))];
        assert_eq!(said(all).unwrap(), "4 requests were held, for 1.50 s at most\n");
        assert_eq!(said([(1, now(2, 0.1))]).unwrap(), "1 request was held, for 0.10 s\n");
        assert_eq!(said([(1, now(1, 0.0))]).unwrap(), "no request was held\n");
        assert_eq!(said([(1, now(0, 0.0))]), None);
    }
}

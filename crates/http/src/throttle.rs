//! Decides when to repeat a request that an API answered with HTTP 429.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::Reply;

/// The retry delays without `Retry-After`. They cover a burst; callers retry after that.
const DELAYS: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1500)];
/// The longest `Retry-After` that a call waits for. During a longer one, calls fail without sending a request.
const LONGEST_WAIT: Duration = Duration::from_secs(10);
/// The longest `Retry-After` that is honoured.
const LONGEST_BLOCK: Duration = Duration::from_secs(600);

/// The rate limit of one API.
#[derive(Debug, Default)]
pub struct Throttle {
    blocked_until: Mutex<Option<Instant>>,
}

impl Throttle {
    /// Sends a request, and repeats it if it is throttled.
    ///
    /// # Errors
    /// Returns the error of `send`, or that of `blocked` during a long `Retry-After`.
    pub async fn send<E, F: Future<Output = Result<Reply, E>>>(
        &self,
        send: impl Fn() -> F,
        blocked: impl Fn(&str) -> E,
    ) -> Result<Reply, E> {
        let now = || tokio::time::Instant::now().into_std();
        if let Some(reason) = self.blocked(now()) {
            return Err(blocked(reason));
        }
        let mut retries = 0;
        loop {
            let reply = send().await?;
            let retry_after = reply.headers.get("retry-after").and_then(|it| it.to_str().ok());
            match (reply.status == 429).then(|| self.record(retries, retry_after, now())).flatten()
            {
                Some(delay) => tokio::time::sleep(delay).await,
                None => return Ok(reply),
            }
            retries += 1;
        }
    }

    /// Returns the reason if no request may be sent at this time.
    fn blocked(&self, now: Instant) -> Option<&'static str> {
        let until = (*self.blocked_until.lock().unwrap_or_else(PoisonError::into_inner))?;
        (now < until).then_some("the rate limit was exceeded; waiting for it to reset")
    }

    /// Records that a request was throttled after `retries` retries. Returns the delay before the next, if there is one.
    fn record(&self, retries: usize, retry_after: Option<&str>, now: Instant) -> Option<Duration> {
        let asked = retry_after.and_then(|it| it.parse().ok()).map(Duration::from_secs);
        if let Some(asked) = asked.filter(|it| *it > LONGEST_WAIT) {
            let until = now + asked.min(LONGEST_BLOCK);
            *self.blocked_until.lock().unwrap_or_else(PoisonError::into_inner) = Some(until);
            return None;
        }
        DELAYS.get(retries).map(|default| asked.unwrap_or(*default))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_retried_twice() {
        let (throttle, now) = (Throttle::default(), Instant::now());
        assert_eq!(throttle.record(0, Some("soon"), now), Some(DELAYS[0]));
        assert_eq!(throttle.record(1, Some("10"), now), Some(LONGEST_WAIT));
        assert_eq!(throttle.record(2, Some("1"), now), None);
        assert_eq!(throttle.blocked(now), None);
    }

    #[test]
    fn a_long_delay_blocks_for_at_most_ten_minutes_even_after_the_last_retry() {
        for (retries, asked, seconds) in [(0, 11, 11), (2, u64::MAX, 600)] {
            let (throttle, now) = (Throttle::default(), Instant::now());
            assert_eq!(throttle.record(retries, Some(&asked.to_string()), now), None);
            assert!(throttle.blocked(now + Duration::from_secs(seconds - 1)).is_some());
            assert_eq!(throttle.blocked(now + Duration::from_secs(seconds)), None);
        }
    }
}

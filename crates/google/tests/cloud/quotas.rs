//! Quota errors, which all services report alike (<https://google.aip.dev/193>,
//! <https://cloud.google.com/storage/docs/json_api/v1/status-codes>).

use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use vaultyard_emulators::service::{self, Service};
use vaultyard_google::{Account, ContainerAnalysis, OccurrenceKind};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::key_storage::KeyStorageError;

/// Calls a service that returns this error for the first `times` requests.
async fn call(times: usize, status: u16, error: Value) -> Result<Vec<u8>, KeyStorageError> {
    let requests = AtomicUsize::new(0);
    let service = Service::serve(move |_| match requests.fetch_add(1, Ordering::Relaxed) < times {
        true => service::json(status, &json!({"error": error})),
        false => service::json(200, &json!({})),
    })
    .await;
    let client = ContainerAnalysis::new(Account::anonymous(), Web::new(&service.url).as_ref());
    client.unwrap().occurrences(OccurrenceKind::Discovery, "gcr.io/p/image", None).await
}

fn because(reason: &str) -> Value {
    json!({"message": "refused", "errors": [{"domain": "usageLimits", "reason": reason}]})
}

#[tokio::test]
async fn a_request_that_exceeds_a_quota_is_repeated() {
    let all = tokio::join!(
        call(1, 403, because("rateLimitExceeded")),
        call(1, 403, json!({"details": [{"reason": "RATE_LIMIT_EXCEEDED"}]})),
        call(1, 429, json!({})),
    );
    assert!(matches!(all, (Ok(_), Ok(_), Ok(_))), "{all:?}");
}

#[tokio::test]
async fn a_quota_is_not_reported_as_a_missing_role() {
    let lasting = call(usize::MAX, 403, because("quotaExceeded")).await;
    let Err(KeyStorageError::Retryable(why)) = lasting else { panic!("{lasting:?}") };
    assert!(why.contains("quota") && !why.contains("role"), "{why}");
    let other = call(usize::MAX, 403, because("accessNotConfigured")).await;
    assert!(
        matches!(&other, Err(KeyStorageError::Fatal(why)) if why.contains("role")),
        "{other:?}"
    );
}

#[tokio::test]
async fn a_read_is_repeated_after_a_server_error() {
    assert_eq!(call(1, 503, json!({})).await.unwrap(), b"{}");
}

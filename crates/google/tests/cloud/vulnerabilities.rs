//! Tests against a fake of the documented Container Analysis API.

use serde_json::{Value, json};
use vaultyard_emulators::google_container_analysis;
use vaultyard_google::{Account, ContainerAnalysis};
use vaultyard_model::cluster::Web;

const IMAGE: &str = "europe-docker.pkg.dev/p/vault/openbao@sha256:00";

async fn page(vulnerabilities: Option<Vec<Value>>, page: Option<&str>) -> Result<Value, String> {
    let service = google_container_analysis::start(vulnerabilities).await;
    let at = Web::new(&service.url).unwrap();
    let client = ContainerAnalysis::new(Account::anonymous(), Some(&at)).unwrap();
    let answer = client.vulnerabilities(IMAGE, page).await.map_err(|it| it.to_string())?;
    Ok(serde_json::from_slice(&answer).unwrap())
}

#[tokio::test]
async fn the_vulnerabilities_of_an_image_are_paginated() {
    let known = || Some(vec![json!({"name": "one"}), json!({"name": "two"})]);
    let first = page(known(), None).await.unwrap();
    assert_eq!(first, json!({"occurrences": [{"name": "one"}], "nextPageToken": "1"}));
    assert_eq!(page(known(), Some("1")).await.unwrap()["occurrences"][0]["name"], "two");
}

#[tokio::test]
async fn a_project_without_the_api_gets_setup_instructions() {
    let why = page(None, None).await.unwrap_err();
    assert!(why.contains("it is disabled") && why.contains("must be enabled"), "{why}");
}

//! `examples/settings` on each supported server, with a real PostgreSQL.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::Method;
use rcgen::{KeyPair, PKCS_ED25519, SigningKey};
use serde_json::{Value, json};
use vaultyard_e2e::postgres::Postgres;
use vaultyard_e2e::{Client, Cluster, Home};

const SETTINGS: &str = include_str!("../../../../examples/settings/settings.yaml");
const PASSWORD: &str = "first-password";

/// Serves the discovery document of an OIDC provider, and returns its URL.
fn oidc_provider(host: Ipv4Addr) -> String {
    let listener = TcpListener::bind((host, 0)).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let body = json!({"issuer": url, "jwks_uri": format!("{url}/keys")}).to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let head =
                format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}", body.len());
            stream.read(&mut [0; 4096]).and_then(|_| write!(stream, "{head}\r\n\r\n{body}")).ok();
        }
    });
    url
}

pub(super) fn jwt(key: &KeyPair, claims: &Value) -> String {
    let [header, claims] =
        [&json!({"alg": "EdDSA"}), claims].map(|it| URL_SAFE_NO_PAD.encode(it.to_string()));
    let signature = key.sign(format!("{header}.{claims}").as_bytes()).unwrap();
    format!("{header}.{claims}.{}", URL_SAFE_NO_PAD.encode(signature))
}

async fn call(client: &mut Client, method: Method, path: &str, body: Value) -> Value {
    let answer = client.send(method, path, &body).await.unwrap();
    assert!(answer.status < 300, "{path}: {answer:?}");
    answer.body
}

/// Logs in, and returns the status of a read of each path.
async fn reads<const N: usize>(
    cluster: &Cluster,
    (method, login): (&str, Value),
    paths: [&str; N],
) -> [u16; N] {
    let access = cluster.access();
    let login =
        call(&mut Client::new(&access), Method::POST, &format!("auth/{method}/login"), login).await;
    let mut client =
        Client::new(&access.with_token(login["auth"]["client_token"].as_str().unwrap()));
    let mut statuses = [0; N];
    for (status, path) in statuses.iter_mut().zip(paths) {
        *status = client.send(Method::GET, path, &Value::Null).await.unwrap().status;
    }
    statuses
}

async fn the_example_works(home: Home, servers: &str, namespaces: Value) {
    let (postgres, key) =
        (Postgres::start(home.address(), PASSWORD), KeyPair::generate_for(&PKCS_ED25519).unwrap());
    postgres.query("vault", PASSWORD, "CREATE ROLE shop; CREATE ROLE billing").unwrap();
    let mut overlay = json!({
        "values": {"issuer": oidc_provider(home.address()), "postgres": postgres.address},
        "auth": {
            "kubernetes": {"paths": {"config": {"disable_local_ca_jwt": true, "kubernetes_ca_cert": rcgen::generate_simple_self_signed([]).unwrap().cert.pem()}}},
            "jwt": {"type": "jwt", "tune": {"listing_visibility": "unauth", "audit_non_hmac_request_keys": ["role"]}, "paths": {
                "config": {"jwt_validation_pubkeys": [key.public_key_pem()], "jwt_supported_algs": ["EdDSA"]},
                "role/people": {"role_type": "jwt", "user_claim": "sub", "groups_claim": "groups", "bound_audiences": "vault", "token_type": "service"},
            }},
        },
        "groups": {"auditors": {"alias": {"oidc": null, "jwt": "security"}}},
        "namespaces": namespaces,
    });
    let write_overlay =
        |home: &Home, spec: &Value| home.write("overlay.json", &json!({"spec": spec}).to_string());
    write_overlay(&home, &overlay);
    home.write("settings.yaml", SETTINGS);
    let secret = home.write("secret", &format!("{PASSWORD}\n")).display().to_string();
    home.write("vaultyard.yaml", &format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1, {servers}}}\n  settings: [settings.yaml]\n  settingsOverlay: overlay.json\n  \
         settingsSecrets: {{oidc-client: {{file: {secret}}}, postgres-first: {{file: {secret}}}}}\n"
    ));
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_until_said("is ready after");
    let said = cluster.up().said();
    assert!(
        said.contains("changes to the settings")
            && !said.contains("warning")
            && !said.contains(PASSWORD),
        "{said}"
    );
    let (home, admin) = (cluster.home(), &mut Client::new(&cluster.access()));
    let is_settled = |words: &[&str]| {
        let plan = home.run(&[&["settings", "plan", "--detailed-exitcode"], words].concat()).done();
        assert!(
            plan.contains("No changes to the settings.") && !plan.contains("Warnings"),
            "{plan}"
        );
    };

    // Clients can do what the document grants, and nothing else. A permitted read of a missing secret gives 404.
    let role_id = call(admin, Method::GET, "auth/approle/role/shop-ci/role-id", Value::Null).await;
    let secret_id =
        call(admin, Method::POST, "auth/approle/role/shop-ci/secret-id", json!({})).await;
    let approle =
        json!({"role_id": role_id["data"]["role_id"], "secret_id": secret_id["data"]["secret_id"]});
    let paths = ["secret/data/shop/ci/a", "secret/data/shop/db", "sys/policies/acl/auditors"];
    assert_eq!(reads(&cluster, ("approle", approle), paths).await, [404, 403, 403]);
    let claims = json!({"sub": "ann", "aud": "vault", "groups": ["security"], "exp": 4_000_000_000_u64, "nbf": 1});
    assert_eq!(
        reads(&cluster, ("jwt", json!({"role": "people", "jwt": jwt(&key, &claims)})), paths).await,
        [403, 403, 200]
    );
    let issued =
        call(admin, Method::POST, "pki/issue/shop", json!({"common_name": "a.shop.example.com"}))
            .await;
    assert_eq!(issued["data"]["ca_chain"].as_array().unwrap().len(), 2);
    call(admin, Method::POST, "transit/keys/shop/rotate", json!({})).await;
    is_settled(&[]);

    // Manual changes are undone, removed fields are reset, and the rotated password survives.
    call(admin, Method::POST, "database/config/main", json!({"allowed_roles": "none"})).await;
    call(admin, Method::POST, "auth/approle/role/shop-ci", json!({"token_num_uses": 7})).await;
    call(admin, Method::DELETE, "sys/policies/acl/auditors", Value::Null).await;
    overlay["auth"]["jwt"]["tune"] = json!({"max_lease_ttl": 7200});
    overlay["engines"] = json!({"secret": {"paths": null}});
    overlay["auth"]["jwt"]["paths"]["role/people"].as_object_mut().unwrap().remove("token_type");
    let removed = usize::from(overlay["namespaces"].take() != json!({}));
    overlay["remove"] = json!(vec!["namespaces/team"; removed]);
    write_overlay(home, &overlay);
    let plan = home.run(&["apply", "--yes"]).done();
    assert!(
        plan.contains(&format!("1 to create, 4 to update, {} to delete", 1 + 2 * removed))
            && plan.contains("group/auditors gains"),
        "{plan}"
    );
    overlay["remove"] = json!([]);
    write_overlay(home, &overlay);
    is_settled(&[]);
    assert_eq!(
        call(admin, Method::GET, "auth/approle/role/shop-ci", Value::Null).await["data"]["token_num_uses"],
        0
    );
    assert_eq!(
        call(admin, Method::GET, "secret/config", Value::Null).await["data"]["max_versions"],
        0
    );
    let credentials = call(admin, Method::GET, "database/creds/shop", Value::Null).await;
    let [user, password] =
        ["username", "password"].map(|it| credentials["data"][it].as_str().unwrap());
    assert!(
        postgres.query(user, password, "SELECT 1").is_some()
            && postgres.query("vault", PASSWORD, "SELECT 1").is_none()
    );

    let holders = home.run(&["settings", "who-can", "read", "secret/data/shop/db"]).done();
    assert!(
        holders.contains("group/shop")
            && !holders.contains("billing")
            && !holders.contains("possibly"),
        "{holders}"
    );
    drop(home.run(&["settings", "export", "-f", "exported.yaml"]).done());
    assert!(
        !std::fs::read_to_string(home.folder().join("exported.yaml")).unwrap().contains(PASSWORD)
    );
    is_settled(&["-f", "exported.yaml"]);
    // Without receipts, the export has only what the server returns.
    call(admin, Method::DELETE, "sys/mounts/vaultyard-settings", Value::Null).await;
    drop(home.run(&["settings", "export", "-f", "unmanaged.yaml"]).done());
    is_settled(&["-f", "unmanaged.yaml"]);
    super::catalog::covers_the_server(admin).await;
}

fn namespaces() -> Value {
    let inner =
        json!({"engines": {"kv": {"type": "kv"}}, "policies": {"reader": {"kv/*": "read"}}});
    json!({"team": {"auth": {"approle": {"type": "approle", "paths": {"role/a": {"token_ttl": "1h"}}}}, "namespaces": {"dev": inner}}})
}

#[tokio::test]
async fn the_example_works_on_openbao_2_7() {
    the_example_works(Home::new(), "", namespaces()).await;
}

#[tokio::test]
async fn the_example_works_on_openbao_2_6() {
    let home = Home::new();
    home.has_fetched("2.6.2");
    the_example_works(home, "version: 2.6.2", namespaces()).await;
}

#[tokio::test]
async fn the_example_works_on_vault() {
    let (home, version) = (Home::new(), vaultyard_e2e::vault_version());
    home.has_vault(&version);
    the_example_works(home, &format!("software: vault, version: {version}"), json!({})).await;
}

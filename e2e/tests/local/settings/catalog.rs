//! Compares the built-in catalog of paths and fields with a real server's OpenAPI description.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::Client;

const FILE: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/settings/src/schema/catalog.txt");
/// Other names of backends in the catalog.
const ALIASES: [&str; 3] = ["oidc", "pcf", "openldap"];

/// The fields of each backend and path.
type Catalog = BTreeMap<[String; 2], BTreeSet<String>>;

fn stored() -> Catalog {
    let entry = |line: &str| {
        let mut words = line.split(' ').map(str::to_owned);
        ([words.next().unwrap(), words.next().unwrap()], words.collect())
    };
    std::fs::read_to_string(FILE).unwrap().lines().map(entry).collect()
}

fn request(methods: &Value) -> Option<&str> {
    methods["post"]["requestBody"]["content"]["application/json"]["schema"]["$ref"].as_str()
}

/// Mounts every built-in backend, and fails if the catalog lacks any of its fields. To extend the catalog, run the
/// tests one at a time with `UPDATE_GOLDEN=1`.
pub(super) async fn covers_the_server(client: &mut Client) {
    let mut send =
        async |method, path: &str, body| client.send(method, path, &body).await.unwrap().body;
    let plugins = send(Method::GET, "sys/plugins/catalog", Value::Null).await;
    let types = |section: &str| {
        plugins["data"][section].as_array().unwrap().iter().map(|it| it.as_str().unwrap())
    };
    let core =
        [("engine/system", "sys"), ("engine/identity", "identity"), ("auth/token", "auth/token")];
    let mut mounts = core.map(|(backend, path)| (backend.to_owned(), path.to_owned())).to_vec();
    let methods = types("auth").map(|it| ("auth", "sys/auth", "auth/", it));
    let engines =
        types("secret").chain(["database", "kv-v2"]).map(|it| ("engine", "sys/mounts", "", it));
    for (section, table, prefix, kind) in
        methods.chain(engines).filter(|it| !ALIASES.contains(&it.3))
    {
        send(Method::POST, &format!("{table}/all-{kind}"), json!({"type": kind})).await;
        mounts.push((format!("{section}/{kind}"), format!("{prefix}all-{kind}")));
    }
    let mut catalog = stored();
    for (backend, mount) in mounts {
        let all =
            send(Method::GET, &format!("{mount}/?help=1"), Value::Null).await["openapi"].take();
        let paths = all["paths"].as_object().unwrap();
        for (path, methods) in paths.iter().filter(|it| it.1["post"].is_object()) {
            let segments = path.trim_matches('/').split('/');
            let template = segments
                .map(|it| if it.contains('{') { "{}" } else { it })
                .collect::<Vec<_>>()
                .join("/");
            let reference = request(methods);
            // Requests with the same name overwrite each other's description, except in that of a single path.
            let single = match paths
                .values()
                .filter(|it| reference.is_some() && request(it) == reference)
                .count()
            {
                0 | 1 => None,
                _ => Some(
                    send(
                        Method::GET,
                        &format!("{mount}/{}?help=1", template.replace("{}", "a")),
                        Value::Null,
                    )
                    .await,
                ),
            };
            let api = single.as_ref().map_or(&all, |it| &it["openapi"]);
            let fields = reference.and_then(|it| api.pointer(&it[1..])?["properties"].as_object());
            let fields = fields.into_iter().flatten().map(|(name, _)| name.clone());
            catalog.entry([backend.clone(), template]).or_default().extend(fields);
        }
    }
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let line = |(key, fields): (&[String; 2], &BTreeSet<_>)| {
            key.iter().chain(fields).cloned().collect::<Vec<_>>().join(" ") + "\n"
        };
        std::fs::write(FILE, catalog.iter().map(line).collect::<String>()).unwrap();
    }
    let stored = stored();
    catalog.retain(|key, fields| stored.get(key) != Some(fields));
    assert!(catalog.is_empty(), "the catalog lacks fields of: {catalog:?}");
}

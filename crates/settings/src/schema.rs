//! The paths and fields that a backend accepts, from the server's OpenAPI description.

mod catalog;
mod defaults;
mod validate;

use std::collections::BTreeMap;
use std::ops::Bound::{Included, Unbounded};

use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use self::defaults::{reset_tuning, reset_value};
use crate::api::{Api, Operation};
use crate::class::Class;
use crate::mounts::Mounts;
use crate::{Address, Fields, Item, Kind, SettingsError};

/// The writable paths of a backend, by templates such as `role/{}`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Schema(pub(crate) BTreeMap<String, Endpoint>);

/// A writable path.
#[derive(Debug, Clone, Default)]
pub(crate) struct Endpoint {
    /// Whether the path is also readable.
    pub(crate) is_readable: bool,
    /// Whether the path can be deleted.
    pub(crate) is_deletable: bool,
    /// The fields, each with the value that resets it.
    pub(crate) fields: Fields,
    /// The name of its request in the OpenAPI document.
    request: Option<String>,
    /// The deprecated fields.
    pub(crate) deprecated: Vec<String>,
}

impl Schema {
    pub(crate) fn from_openapi(document: &Value) -> Self {
        let paths = document["paths"].as_object().into_iter().flatten();
        let endpoint = |(path, methods): (&String, &Value)| {
            let body =
                &methods.get("post")?["requestBody"]["content"]["application/json"]["schema"];
            let name = body["$ref"].as_str().and_then(|it| it.rsplit('/').next());
            let body = name.map_or(body, |name| &document["components"]["schemas"][name]);
            let fields = || body["properties"].as_object().into_iter().flatten();
            let deprecated = fields().filter(|(_, field)| field["deprecated"] == true);
            let endpoint = Endpoint {
                is_readable: methods.get("get").is_some(),
                is_deletable: methods.get("delete").is_some(),
                request: name.map(str::to_owned),
                fields: fields().map(|(name, field)| (name.clone(), reset_value(field))).collect(),
                deprecated: deprecated.map(|(name, _)| name.clone()).collect(),
            };
            let segments = path.trim_matches('/').split('/');
            let template: Vec<_> =
                segments.map(|it| if it.contains('{') { "{}" } else { it }).collect();
            Some((template.join("/"), endpoint))
        };
        Self(paths.filter_map(endpoint).collect())
    }

    /// Returns the endpoint that serves a path: the one with the most literal segments. A final parameter may
    /// contain slashes.
    fn find(&self, path: &str) -> Option<&Endpoint> {
        let score = |template: &str| {
            let (mut segments, mut literals) = (path.split('/'), 0);
            for expected in template.split('/') {
                let segment = segments.next()?;
                literals += usize::from(expected == segment);
                (expected == segment || expected == "{}").then_some(())?;
            }
            let is_exact = segments.next().is_none();
            (is_exact || template.ends_with("{}")).then_some((literals, is_exact))
        };
        // The `sys` backend has hundreds of paths, and every policy is looked up in it.
        let starting_with = |prefix| {
            let from = self.0.range::<str, _>((Included(prefix), Unbounded));
            from.take_while(move |(template, _)| template.starts_with(prefix))
        };
        let first = path.split_once('/').map_or(path, |(first, _)| first);
        let candidates = starting_with(first).chain(starting_with("{}"));
        let matches = candidates.filter_map(|(template, it)| Some((score(template)?, it)));
        matches.max_by_key(|(score, _)| *score).map(|(_, endpoint)| endpoint)
    }

    /// Returns the fields that an item accepts, or `None` if the backend has no such path.
    fn fields(&self, item: &Item, class: Class, path: &str) -> Option<Fields> {
        let (path, second) = match (item.kind, class) {
            (Kind::GroupAlias, _) => ("group-alias", None),
            (_, Class::Alias) => ("entity-alias", None),
            (Kind::Issuer, _) if item.fields.contains_key("signedBy") => {
                ("intermediate/generate/internal", Some("issuer/a/sign-intermediate".to_owned()))
            }
            (Kind::Issuer, _) => ("root/generate/internal", None),
            (_, Class::TransitKey) => (path, Some(format!("{path}/config"))),
            _ => (path, None),
        };
        let mut fields = second.and_then(|it| self.find(&it)).cloned().unwrap_or_default().fields;
        fields.extend(self.find(path)?.fields.clone());
        match item.kind {
            Kind::Issuer => {
                fields.extend([("default".into(), json!(false)), ("signedBy".into(), json!(""))])
            }
            Kind::AuthMethod | Kind::Engine => {
                // A mount's name may contain slashes, which would hide the template `mounts/{}/tune`.
                let tuning = &self.find("mounts/a/tune")?.fields;
                fields.extend(
                    tuning.keys().map(|name| (format!("config.{name}"), reset_tuning(name))),
                );
                fields.insert("config.force_no_cache".to_owned(), json!(false));
                fields.retain(|name, _| name != "config" && name != "options");
            }
            _ => {}
        }
        Some(fields)
    }
}

/// The schemas of the backends in use: the server's own where a mount exists, and built-in ones elsewhere.
#[derive(Default)]
pub(crate) struct Schemas {
    live: BTreeMap<String, Schema>,
}

impl Schemas {
    /// Reads the schemas of these items' mounts, once for each backend.
    pub(crate) async fn fetch(
        &mut self,
        api: &dyn Api,
        mounts: &Mounts,
        items: &[&Item],
    ) -> Result<(), SettingsError> {
        for item in items {
            let Some((path, mount, _)) = mounts.find(&item.address) else { continue };
            if mount.accessor.is_some() && !self.live.contains_key(&mount.backend) {
                match read(api, path).await {
                    // A mount whose removal has failed is still listed, but no longer served.
                    Err(SettingsError::Request {
                        error: CallError::Refused { status: 404, .. },
                        ..
                    }) => {}
                    schema => drop(self.live.insert(mount.backend.clone(), schema?)),
                }
            }
        }
        Ok(())
    }

    /// Returns the schema of a backend, if it is known.
    pub(crate) fn get(&self, backend: &str) -> Option<&Schema> {
        self.live.get(backend).or_else(|| catalog::get(backend)).filter(|it| !it.0.is_empty())
    }

    /// Returns the fields that an item accepts, each with its reset value. Empty if the schema is unknown.
    pub(crate) fn fields(&self, item: &Item, mounts: &Mounts) -> Fields {
        let found = mounts.find(&item.address).and_then(|(_, mount, rest)| {
            let mut fields =
                self.get(&mount.backend)?.fields(item, Class::for_item(item, mounts), rest)?;
            defaults::correct(&mount.backend, rest, &mut fields);
            Some(fields)
        });
        found.unwrap_or_default()
    }

    /// Returns the server's own description of a plain path.
    pub(crate) fn endpoint(&self, item: &Item, mounts: &Mounts) -> Option<&Endpoint> {
        let (_, mount, rest) = mounts.find(&item.address).filter(|_| item.kind == Kind::Path)?;
        self.live.get(&mount.backend)?.find(rest)
    }

    /// Returns the first segment of a built-in backend's paths that this one is a misspelling of.
    pub(crate) fn near_miss(backend: &str, segment: &str) -> Option<&'static str> {
        let known = catalog::first_segments(backend).filter(|_| !segment.contains(['*', '+']))?;
        vaultyard_manifest::syntax::nearest(
            if segment == "entities" { "entity" } else { segment },
            known,
        )
        .filter(|it| *it != segment)
    }

    /// Returns an item's deprecated fields.
    pub(crate) fn deprecated(&self, item: &Item, mounts: &Mounts) -> &[String] {
        self.endpoint(item, mounts).map_or(&[], |endpoint| &endpoint.deprecated)
    }
}

/// Reads the schema of a mount.
async fn read(api: &dyn Api, mount: &Address) -> Result<Schema, SettingsError> {
    let help = async |path: &str| {
        let address = mount.sibling(format!("{}/{path}", mount.path));
        let help = api.retry(Operation::Help, &address, true).await;
        Ok::<_, SettingsError>(Schema::from_openapi(
            &help.map_err(SettingsError::reading(&address))?["openapi"],
        ))
    };
    let mut schema = help("").await?;
    // Requests with the same name overwrite each other's description, as the two kinds of role do in OpenBao's JWT
    // method. The description of a single path is correct.
    let is_shared = |name: &String| {
        schema.0.values().filter(|it| it.request.as_ref() == Some(name)).count() > 1
    };
    let ambiguous = schema.0.iter().filter(|(_, it)| it.request.as_ref().is_some_and(is_shared));
    for path in ambiguous.map(|(template, _)| template.replace("{}", "a")).collect::<Vec<_>>() {
        schema.0.extend(help(&path).await?.0);
    }
    Ok(schema)
}

//! The access search: who can use a path, and what a role can do.

use askama::Template;
use askama::filters::urlencode_strict;
use jiff::Timestamp;
use vaultyard_settings::access::{
    Directory, Extent, Grant, PolicyRule, principal_policies, rules_of, users_of,
};

use super::parts::{Link, Notice, Tone, count};
use super::{Body, Context, health};
use crate::board::{ONLY_CLUSTER, Problem};

/// The number of rows that a table shows.
const MAX_ROWS: usize = 200;
/// The limit on a search, in bytes.
const MAX_QUERY_BYTES: usize = 1024;

#[derive(Template, Default)]
#[template(path = "access.html")]
struct AccessPage {
    environment: String,
    tabs: Vec<Link>,
    query: String,
    /// Why the cluster's own settings are not shown.
    notice: Option<Notice>,
    is_loading: bool,
    /// The rules of the principal that the search names, by policy.
    rules: Option<Vec<PolicyRule>>,
    /// The principals that can use the path, or why the search is not a path.
    users: Option<Result<Vec<User>, String>>,
    /// The API path of a secret, if the search is the path that `kv get` takes.
    suggestion: Option<Link>,
    /// The principals whose name or policies contain the search.
    principals: Vec<(Link, String)>,
    omitted: Option<String>,
}

struct User {
    link: Link,
    /// The capabilities, and the paths on which they apply.
    grants: Vec<(Vec<&'static str>, String)>,
}

pub(super) fn page(context: &Context<'_>, name: &str, query: &str) -> askama::Result<Body> {
    let encoded = urlencode_strict(query).map(|it| it.to_string()).unwrap_or_default();
    let mut page = AccessPage {
        environment: name.to_owned(),
        tabs: context.tabs(&format!("/access?q={encoded}&"), name, false),
        query: query.to_owned(),
        ..AccessPage::default()
    };
    let (live, verdict) =
        (context.cluster(name).map(|it| &it.settings), health::judge(context, name));
    let is_running = context.sample(name).is_some_and(|it| it.status.is_some());
    let problem =
        if is_running { live.and_then(|it| it.problem.as_ref()) } else { Some(&verdict.why) };
    let mut read = live.and_then(|it| it.at());
    match (problem, live.and_then(|it| it.value())) {
        (None, Some(settings)) => page.search(context, settings, query),
        (None, None) => page.is_loading = true,
        (Some(problem), _) => read = page.search_release(context, problem, query),
    }
    Body::new("Access", read, &page)
}

impl AccessPage {
    /// Searches the settings of the running release, for a user who cannot log in. Returns when they were read.
    fn search_release(
        &mut self,
        context: &Context<'_>,
        problem: &Problem,
        query: &str,
    ) -> Option<Timestamp> {
        let declared = context.pipeline().zip(context.record(&self.environment)).and_then(
            |(state, record)| {
                let running = record.situation.env_state.running.as_ref()?;
                Some((state.name_of(running), state.settings(running, &record.name).ok()??))
            },
        );
        let title = match &declared {
            Some((release, _)) => format!(
                "The cluster cannot be read, so these are the settings that {release} declares"
            ),
            None => "The settings cannot be read".to_owned(),
        };
        self.notice = Some(context.notice(Tone::Unknown, title, problem, Some(&self.environment)));
        self.search(context, &Directory::from(&declared?.1), query);
        context.pipeline_read()
    }

    fn search(&mut self, context: &Context<'_>, settings: &Directory, query: &str) {
        if query.len() > MAX_QUERY_BYTES {
            self.users = Some(Err(format!("a search has at most {MAX_QUERY_BYTES} bytes")));
            return;
        }
        // Paths are often copied from a URL.
        let path = query.strip_prefix("/v1/").unwrap_or(query).trim_start_matches('/');
        if let Some(rules) = rules_of(settings, path) {
            let named = |it: PolicyRule| PolicyRule {
                policy: context.name(it.policy),
                pattern: it.pattern.map(|it| context.name(it)),
                ..it
            };
            let mut rules = Vec::from_iter(rules.into_iter().map(named));
            rules.sort_by_key(|it| it.policy == "default");
            self.rules = Some(self.limited(rules));
        } else {
            let word = path.to_lowercase();
            let matching = principal_policies(settings).into_iter().filter(|(name, policies)| {
                name.to_lowercase().contains(&word) || policies.iter().any(|it| it.contains(&word))
            });
            let row = |(name, policies): (String, _)| {
                (self.link(context, &name), context.name(Vec::from_iter(policies).join(", ")))
            };
            let principals = matching.map(row).collect();
            self.principals = self.limited(principals);
        }
        // A single word that matches a name was meant as one.
        if path.is_empty() || !(path.contains(['/', '*']) || self.principals.is_empty()) {
            return;
        }
        self.suggestion = settings
            .spelling(path)
            .filter(|_| self.rules.is_none())
            .map(|it| self.link(context, &it));
        let user = |(name, grants): (String, _)| User {
            link: self.link(context, &name),
            grants: grouped(context, grants),
        };
        self.users =
            match users_of(settings, path).map(|all| Vec::from_iter(all.into_iter().map(user))) {
                // The name of a role is also a path, but it was not meant as one.
                Ok(users) if users.is_empty() && self.rules.is_some() => None,
                Err(_) if self.rules.is_some() || self.suggestion.is_some() => None,
                Ok(users) => Some(Ok(self.limited(users))),
                Err(why) => Some(Err(context.name(why))),
            };
    }

    fn limited<T>(&mut self, mut rows: Vec<T>) -> Vec<T> {
        if rows.len() > MAX_ROWS {
            self.omitted = Some(count(rows.len() - MAX_ROWS, "more row"));
            rows.truncate(MAX_ROWS);
        }
        rows
    }

    fn link(&self, context: &Context<'_>, query: &str) -> Link {
        let encoded = urlencode_strict(query).map(|it| it.to_string()).unwrap_or_default();
        let environment = if self.environment == ONLY_CLUSTER {
            String::new()
        } else {
            format!("&environment={}", self.environment)
        };
        Link {
            label: context.name(query),
            to: format!("/access?q={encoded}{environment}"),
            is_current: false,
        }
    }
}

/// Groups the capabilities that apply to the same paths.
fn grouped(context: &Context<'_>, grants: Vec<Grant>) -> Vec<(Vec<&'static str>, String)> {
    let mut groups = Vec::<(Vec<_>, _)>::new();
    for Grant { capability, extent } in grants {
        let extent = match extent {
            Extent::All => String::new(),
            Extent::Some { example } => context.name(format!("on some paths, such as {example}")),
            Extent::Indirect { chain } => {
                context.name(format!("indirectly: it {}", chain.join(", which ")))
            }
            Extent::Unknown { reason } => context.name(format!("possibly: {reason}")),
        };
        match groups.iter_mut().find(|(_, same)| *same == extent) {
            Some((capabilities, _)) => capabilities.push(capability),
            None => groups.push((vec![capability], extent)),
        }
    }
    groups
}

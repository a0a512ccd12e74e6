//! Validation rules for a `Pipeline`.

use super::{DeliveryRule, Rules, text};
use crate::document::{Environment, Pipeline};
use crate::node::Node;
use crate::order::ordered;
use crate::report::Report;
use crate::spelling::did_you_mean;

const PATH: &str = "spec.environments";
/// The maximum number of environments, chosen to keep a pipeline readable.
const MOST: usize = 20;
/// The fields that a rehearsal cannot have.
const PERMANENT_ONLY: [&str; 6] =
    ["overlay", "approvals", "protected", "kubernetes", "renamedFrom", "replacesCluster"];

/// Checks every rule whose fields are individually valid.
pub(crate) fn pipeline(document: &Pipeline, root: &Node, report: &mut Report<'_>) {
    let mut rules = Rules { root, report };
    rules.amount(PATH, MOST);
    rules.unique_names(PATH);
    let nodes = root.at_path(PATH).map_or(&[][..], Node::items);
    let environments = &document.spec.environments;
    if !rules.is_whole(PATH, environments.len()) || nodes.len() > MOST {
        return;
    }
    let names: Vec<Option<&str>> = nodes.iter().map(|it| text(it.at_path("name")?)).collect();
    let pipeline = Names { nodes, names };
    for (index, environment) in environments.iter().enumerate() {
        let path = format!("{PATH}[{index}]");
        rules.references(&pipeline, index, &path);
        rules.rehearsal(&pipeline, index, &path);
        rules.protection(environment, &pipeline, index, &path);
        rules.times(environment, &path);
    }
    rules.circle(&pipeline);
    rules.former_names(&pipeline);
}

/// The environments as they were written.
struct Names<'a> {
    nodes: &'a [Node],
    /// The environment names. An entry is `None` if the name is missing or not a string.
    names: Vec<Option<&'a str>>,
}

impl<'a> Names<'a> {
    /// Returns the index of the environment with this name.
    fn find(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|other| *other == Some(name))
    }

    /// Returns the name, or a placeholder.
    fn shown(&self, index: usize) -> String {
        self.names.get(index).copied().flatten().unwrap_or("it").to_owned()
    }

    /// Returns an environment's `after` entries with their indices.
    fn after(&self, index: usize) -> impl Iterator<Item = (usize, &'a str)> {
        let after = self.nodes.get(index).and_then(|node| node.at_path("after"));
        let after = after.map_or(&[][..], Node::items).iter().enumerate();
        after.filter_map(|(entry, node)| Some((entry, text(node)?)))
    }

    /// Returns an environment's `rehearses` value.
    fn rehearses(&self, index: usize) -> Option<&'a str> {
        text(self.nodes.get(index)?.at_path("rehearses")?)
    }

    /// Returns an environment's `renamedFrom` value.
    fn renamed_from(&self, index: usize) -> Option<&'a str> {
        text(self.nodes.get(index)?.at_path("renamedFrom")?)
    }
}

impl Rules<'_, '_> {
    /// Checks that every referenced environment exists.
    fn references(&mut self, pipeline: &Names<'_>, index: usize, path: &str) {
        let after =
            pipeline.after(index).map(|(entry, name)| (format!("{path}.after[{entry}]"), name));
        let rehearses = pipeline.rehearses(index).map(|name| (format!("{path}.rehearses"), name));
        // An unresolved reference may be to an environment whose name is missing.
        if pipeline.names.contains(&None) {
            return;
        }
        for (path, name) in after.chain(rehearses) {
            if pipeline.find(name).is_some() {
                continue;
            }
            let mut names: Vec<&str> = pipeline.names.iter().flatten().copied().collect();
            names.dedup();
            let hint = did_you_mean(name, names.iter().copied());
            let hint = hint.unwrap_or_else(|| format!("known environments: {}", names.join(", ")));
            let name = crate::finding::shortened(name);
            self.broken(DeliveryRule::NoSuchEnvironment { name }, &[&path], &hint);
        }
    }

    /// Checks the fields that are forbidden on rehearsals or allowed only on them.
    fn rehearsal(&mut self, pipeline: &Names<'_>, index: usize, path: &str) {
        let Some(node) = pipeline.nodes.get(index) else { return };
        let Some(of) = pipeline.rehearses(index) else {
            if node.entry("timeLimit").is_some() && node.entry("rehearses").is_none() {
                let hint = "add rehearses, or remove timeLimit";
                self.broken(DeliveryRule::NoRehearsal, &[&format!("{path}.timeLimit")], hint);
            }
            return;
        };
        if pipeline.find(of).is_some_and(|of| pipeline.rehearses(of).is_some()) {
            let rule = DeliveryRule::RehearsesRehearsal { name: of.to_owned() };
            self.broken(rule, &[&format!("{path}.rehearses")], "name a permanent environment");
        }
        for field in PERMANENT_ONLY {
            if node.entry(field).is_some() {
                let rule = DeliveryRule::OfRehearsal { field, of: of.to_owned() };
                self.broken(rule, &[&format!("{path}.{field}")], "remove it");
            }
        }
    }

    fn protection(
        &mut self,
        environment: &Environment,
        pipeline: &Names<'_>,
        index: usize,
        path: &str,
    ) {
        let is_rehearsal = pipeline.rehearses(index).is_some();
        if environment.protected && environment.approvals.is_none() && !is_rehearsal {
            let rule = DeliveryRule::Unapproved { name: pipeline.shown(index) };
            let involved = [format!("{path}.protected"), format!("{path}.approvals")];
            let hint = "add approvals, such as {required: 1, approvers: approvers}";
            self.broken(rule, &[&involved[0], &involved[1]], hint);
        }
        let name = pipeline.shown(index);
        let is_rehearsed =
            (0..pipeline.nodes.len()).any(|it| pipeline.rehearses(it) == Some(&name));
        if environment.protected
            && environment.without_rehearsal.is_none()
            && !is_rehearsal
            && !is_rehearsed
        {
            let hint = format!(
                "add {{name: rehearsal, rehearses: {name}}}, or give a reason in withoutRehearsal"
            );
            let involved = [format!("{path}.protected"), format!("{path}.withoutRehearsal")];
            self.broken(DeliveryRule::Unrehearsed { name }, &[&involved[0], &involved[1]], &hint);
        }
    }

    /// Checks that windows and freezes are not empty.
    fn times(&mut self, environment: &Environment, path: &str) {
        let (windows, freezes) = (format!("{path}.windows"), format!("{path}.freezes"));
        let is_whole = self.is_whole(&windows, environment.windows.len())
            && self.is_whole(&freezes, environment.freezes.len());
        if !is_whole {
            return;
        }
        for (index, window) in environment.windows.iter().enumerate() {
            let ends = window.from.value().ok().zip(window.until.value().ok());
            if ends.is_some_and(|(from, until)| from == until) {
                let path = format!("{windows}[{index}]");
                let involved = [format!("{path}.from"), format!("{path}.until")];
                let hint = "a whole day is from \"00:00\" until \"24:00\"";
                self.broken(DeliveryRule::NoWindow, &[&involved[1], &involved[0]], hint);
            }
        }
        for (index, freeze) in environment.freezes.iter().enumerate() {
            if freeze.period().is_ok_and(|(from, until)| until <= from) {
                let path = format!("{freezes}[{index}]");
                let involved = ["until", "from", "timeZone"].map(|field| format!("{path}.{field}"));
                let hint = "set until to a later time";
                self.broken(
                    DeliveryRule::NoFreeze,
                    &[&involved[0], &involved[1], &involved[2]],
                    hint,
                );
            }
        }
    }

    /// Checks that each name in `renamedFrom` and `spec.removed` is no longer in use, and appears only once.
    fn former_names(&mut self, pipeline: &Names<'_>) {
        let count = pipeline.nodes.len();
        // Each entry has a path, a name, and the number of environments that precede it.
        let renamed = (0..count).filter_map(|index| {
            Some((format!("{PATH}[{index}].renamedFrom"), pipeline.renamed_from(index)?, index))
        });
        let root = self.root;
        let removed = root.at_path("spec.removed").map_or(&[][..], Node::items).iter().enumerate();
        let removed = removed.filter_map(|(index, node)| {
            Some((format!("spec.removed[{index}]"), text(node)?, count))
        });
        for (path, name, preceding) in renamed.chain(removed) {
            if pipeline.find(name).is_some() {
                let rule = DeliveryRule::StillPresent { name: name.to_owned() };
                self.broken(rule, &[&path], "remove it either here or from spec.environments");
            } else if let Some(to) =
                (0..preceding).find(|it| pipeline.renamed_from(*it) == Some(name))
            {
                let rule =
                    DeliveryRule::AlreadyRenamed { name: name.to_owned(), to: pipeline.shown(to) };
                self.broken(rule, &[&path], "keep one of the two entries");
            }
        }
    }

    /// Checks that the `after` lists have no cycle.
    fn circle(&mut self, pipeline: &Names<'_>) {
        let after =
            |index| pipeline.after(index).filter_map(|(_, name)| pipeline.find(name)).collect();
        let after: Vec<Vec<usize>> = (0..pipeline.nodes.len()).map(after).collect();
        if let Err(circle) = ordered(&after) {
            let first = circle.first().copied().unwrap_or_default();
            let circle = circle.into_iter().map(|index| pipeline.shown(index)).collect();
            let path = format!("{PATH}[{first}].after");
            self.broken(DeliveryRule::Circle { circle }, &[&path], "remove one of them from after");
        }
    }
}

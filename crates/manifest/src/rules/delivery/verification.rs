//! Validation rules for a `Verification`.

use super::{DeliveryRule, Rules};
use crate::document::verification::{Check, Method, Verification};
use crate::finding::Problem;
use crate::node::{Entry, Node};
use crate::report::Report;

const PATH: &str = "spec.checks";
/// The maximum number of checks. At ten seconds each, they take about half an hour.
const MOST: usize = 200;
/// The probes that a check can run after its login.
const PROBES: [&str; 7] =
    ["keyValue", "transit", "request", "servedCertificate", "dns", "metric", "command"];

/// Checks every rule whose fields are individually valid.
pub(crate) fn verification(document: &Verification, root: &Node, report: &mut Report<'_>) {
    let mut rules = Rules { root, report };
    rules.amount(PATH, MOST);
    rules.unique_names(PATH);
    let nodes = root.at_path(PATH).map_or(&[][..], Node::items);
    let checks = &document.spec.checks;
    if !rules.is_whole(PATH, checks.len()) || nodes.len() > MOST {
        return;
    }
    for (index, (check, node)) in checks.iter().zip(nodes).enumerate() {
        let path = format!("{PATH}[{index}]");
        rules.probe(node, &path);
        rules.request(check, &path);
        rules.command(check, &path);
    }
}

impl Rules<'_, '_> {
    /// Verifies that a check tests exactly one thing and has a login if it needs one.
    fn probe(&mut self, node: &Node, path: &str) {
        let entries = node.entries().unwrap_or_default().iter();
        let probes: Vec<&Entry> = entries.filter(|it| PROBES.contains(&it.key.as_str())).collect();
        let has_login = node.entry("login").is_some();
        let Some((first, others)) = probes.split_first() else {
            if !has_login && !self.report.is_faulty_within(path) {
                let hint = format!("add login, or one of {}", PROBES.join(", "));
                self.broken(DeliveryRule::NothingChecked, &[path], &hint);
            }
            return;
        };
        for other in others {
            let problem = Problem::Excludes { other: first.key.clone(), line: first.at.line };
            let finding = self.report.add(other.at, &format!("{path}.{}", other.key), problem);
            finding.hint = Some("split them into two checks".to_owned());
        }
        for probe in ["keyValue", "transit", "metric"] {
            if node.entry(probe).is_some() && !has_login {
                let involved = [format!("{path}.{probe}"), format!("{path}.login")];
                let rule = DeliveryRule::NeedsLogin { probe };
                self.broken(rule, &[&involved[0], &involved[1]], "add login");
            }
        }
    }

    /// Verifies that a command has a program.
    fn command(&mut self, check: &Check, path: &str) {
        if check.command.as_ref().is_some_and(|words| words.first().is_none_or(String::is_empty)) {
            let hint = "list the program and its arguments, such as [./smoke.sh, --quick]";
            self.broken(DeliveryRule::NoProgram, &[&format!("{path}.command")], hint);
        }
    }

    /// Verifies that the request is well-formed and its expected response is possible.
    fn request(&mut self, check: &Check, path: &str) {
        let Some(request) = &check.request else { return };
        let path = format!("{path}.request");
        if request.body.is_some() && matches!(request.method, Method::Get | Method::List) {
            let rule = DeliveryRule::NoBody { method: request.method.as_str() };
            let involved = [format!("{path}.body"), format!("{path}.method")];
            self.broken(rule, &[&involved[0], &involved[1]], "add method: POST");
        }
        let status = request.expect.status;
        if request.expect.error.is_some() && status < 400 {
            let involved = [format!("{path}.expect.error"), format!("{path}.expect.status")];
            let hint = "expect an error status, such as 403";
            self.broken(DeliveryRule::NoError { status }, &[&involved[0], &involved[1]], hint);
        }
    }
}

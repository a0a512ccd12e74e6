//! The mirror in Artifact Registry, and access to its images and their scans.

use vaultyard_model::cluster::{GooglePart, Images, PluginSource};

use super::collector::Collector;
use crate::kubernetes::controllers::IMAGES;
use crate::prerequisites::grant::{Grant, Member, Target};
use crate::prerequisites::input::{DELIVERERS, NODES};
use crate::prerequisites::resource::{Project, Repository, Resource};

const READ: &str = "artifactregistry.reader";

/// Adds the mirror. Any other repository may belong to a third party, so access to it is only noted. `released` has the
/// pipeline's images.
pub(super) fn for_cluster(collector: &mut Collector<'_>, released: Option<&[String; 2]>) {
    let cluster = collector.cluster;
    let mirror = cluster.images.mirror.as_ref().and_then(|it| repository(it.as_str()));
    if let Some(mirror) = &mirror {
        add_mirror(collector, mirror);
    }
    let pulled = released.into_iter().flatten().filter(|_| cluster.images.mirror.is_none());
    for source in pulled.filter_map(|image| repository(image)) {
        let note = format!("Access to {} for the nodes.", unless_public(&source));
        collector.all.by_hand.insert(note);
    }
    for plugin in &cluster.servers.plugins {
        let PluginSource::Image { name, .. } = &plugin.source else { continue };
        match repository(name.as_str()) {
            Some(source) if mirror.as_ref() == Some(&source) => {
                let grant = Grant::new(&collector.servers(), READ, &Target::Repository(source));
                collector.all.grant(None, grant);
            }
            Some(source) => collector.servers_need(&unless_public(&source)),
            None => {}
        }
    }
}

fn add_mirror(collector: &mut Collector<'_>, mirror: &Repository) {
    let Images { policy, watch, .. } = &collector.cluster.images;
    let controller = watch.as_ref().map(|_| collector.controller(&IMAGES));
    let all = &mut *collector.all;
    let nodes = if all.gke.is_some() { Member::Nodes } else { Member::Each(NODES) };
    let (deliverers, target) = (Member::Each(DELIVERERS), Target::Repository(mirror.clone()));
    all.create(None, Resource::Repository(mirror.clone()));
    all.grant(None, Grant::new(&deliverers, "artifactregistry.writer", &target));
    for reader in [&nodes].into_iter().chain(&controller) {
        all.grant(None, Grant::new(reader, READ, &target));
    }
    let project = Project::Named(mirror.project.clone());
    for checker in policy.as_ref().map(|_| &deliverers).into_iter().chain(&controller) {
        // The first API scans each pushed image, and the second serves the findings.
        all.enable(project.clone(), "containerscanning");
        all.enable(project.clone(), "containeranalysis");
        let target = Target::Project(project.clone());
        all.grant(None, Grant::new(checker, "containeranalysis.occurrences.viewer", &target));
        if *checker == deliverers {
            // They name the registry's project as their quota project.
            all.grant(None, Grant::new(checker, "serviceusage.serviceUsageConsumer", &target));
        }
    }
}

fn unless_public(Repository { project, name, .. }: &Repository) -> String {
    format!("the repository {name} in the project {project} (roles/{READ}, unless it is public)")
}

/// Returns the repository of an image, or of a path to images, if it is in Artifact Registry. Each `gcr.io` host is a
/// repository of that name (<https://cloud.google.com/artifact-registry/docs/transition/gcr-repositories>).
fn repository(reference: &str) -> Option<Repository> {
    let mut parts = reference.split('/');
    let (host, first) = (parts.next()?, parts.next()?);
    let is_domain = first.contains('.');
    let project = if is_domain { format!("{first}:{}", parts.next()?) } else { first.to_owned() };
    let (location, name) = match host {
        "gcr.io" | "us.gcr.io" => ("us", host),
        "eu.gcr.io" => ("europe", host),
        "asia.gcr.io" => ("asia", host),
        _ => (host.strip_suffix("-docker.pkg.dev")?, parts.next()?),
    };
    let valid = |text: &str| GooglePart::new(text).map(|part| part.to_string());
    Some(Repository { project: valid(&project)?, location: valid(location)?, name: valid(name)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_names_its_project_location_and_repository() {
        let parsed = |text| repository(text).map(|it| [it.project, it.location, it.name].join(" "));
        for (reference, expected) in [
            ("us-east4-docker.pkg.dev/shop/vault", Some("shop us-east4 vault")),
            ("us-docker.pkg.dev/example.com/shop/all/bao:2", Some("example.com:shop us all")),
            ("eu.gcr.io/shop/vault", Some("shop europe eu.gcr.io")),
            ("us-docker.pkg.dev/shop", None),
            ("us-docker.pkg.dev/$(id)/vault", None),
            ("registry.example.com/shop/vault", None),
        ] {
            assert_eq!(parsed(reference).as_deref(), expected, "{reference}");
        }
    }
}

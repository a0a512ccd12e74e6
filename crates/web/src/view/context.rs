//! The inputs of a page, and the only ways in which outside text enters it.

use std::fmt::Display;

use jiff::Timestamp;
use vaultyard_api::Status;
use vaultyard_delivery::identity::Place;
use vaultyard_pipeline::{EnvironmentRecord, PipelineState};
use vaultyard_runtime::shell::printable;

use super::Selection;
use super::parts::{Age, Link, Notice, Prose, Tone};
use crate::CompleteCommands;
use crate::board::{ClusterReadings, ClusterSample, ONLY_CLUSTER, Problem, Readings};

/// The commands that a reported message can offer. They read, ask before they act, or lift a hold.
const REMEDIES: [&str; 9] = [
    "vaultyard check --production",
    "vaultyard keys verify",
    "vaultyard plugins",
    "vaultyard recover",
    "vaultyard resume",
    "vaultyard settings plan",
    "vaultyard status",
    "vaultyard unseal",
    "vaultyard why",
];

/// The inputs of a page.
pub(crate) struct Context<'a> {
    pub(crate) readings: &'a Readings,
    pub(crate) now: Timestamp,
    pub(crate) complete: &'a CompleteCommands,
    /// Whether there is a terminal in which to confirm a decision.
    pub(crate) can_decide: bool,
}

impl<'a> Context<'a> {
    /// Returns the last state of the pipeline, however old it is.
    pub(super) fn pipeline(&self) -> Option<&'a PipelineState> {
        self.readings.pipeline.as_ref()?.value()
    }

    pub(super) fn pipeline_read(&self) -> Option<Timestamp> {
        self.readings.pipeline.as_ref()?.at()
    }

    /// Returns why the state of the pipeline is not current.
    pub(super) fn pipeline_problem(&self) -> Option<Problem> {
        let reading =
            self.readings.pipeline.as_ref().filter(|it| it.current(self.now).is_none())?;
        reading
            .problem
            .clone()
            .or_else(|| reading.at().map(|_| Problem::new("the last read has not finished yet")))
    }

    pub(super) fn record(&self, name: &str) -> Option<&'a EnvironmentRecord> {
        self.pipeline()?.environment(name)
    }

    /// Returns when the environment's maintenance expires, if it is in one.
    pub(super) fn maintenance_end(&self, name: &str) -> Option<Timestamp> {
        self.record(name)?.maintenance_until.filter(|until| *until > self.now)
    }

    /// Returns the readings of a cluster, unless its environment has none.
    pub(super) fn cluster(&self, name: &str) -> Option<&'a ClusterReadings> {
        self.readings
            .clusters
            .get(name)
            .filter(|_| self.record(name).is_none_or(|it| it.expectation.is_some()))
    }

    /// Returns the current sample of a cluster.
    pub(super) fn sample(&self, name: &str) -> Option<&'a ClusterSample> {
        self.cluster(name)?.sample.current(self.now)
    }

    /// Returns the last status of a cluster, however old it is.
    pub(super) fn last_status(&self, name: &str) -> Option<&'a Status> {
        self.cluster(name)?.sample.value()?.status.as_ref()
    }

    /// Returns the selected cluster: by default the last deployed environment that is not a rehearsal.
    pub(crate) fn selected(&self, selection: &Selection) -> Option<&'a str> {
        if self.readings.pipeline.is_none() {
            return Some(ONLY_CLUSTER);
        }
        let permanent =
            self.pipeline()?.pipeline.environments.iter().filter(|it| it.rehearsal.is_none());
        match &selection.environment {
            Some(name) => Some(self.record(name)?.name.as_str()),
            None => {
                let is_deployed =
                    |name: &str| self.record(name).is_some_and(|it| it.expectation.is_some());
                Some(permanent.max_by_key(|it| is_deployed(it.name.as_str()))?.name.as_str())
            }
        }
    }

    pub(super) fn is_rehearsal(&self, name: &str) -> bool {
        let mut all = self.pipeline().into_iter().flat_map(|it| &it.pipeline.environments);
        all.any(|it| it.name.as_str() == name && it.rehearsal.is_some())
    }

    /// Returns links to the same page for each environment.
    pub(super) fn tabs(&self, path: &str, current: &str, with_rehearsals: bool) -> Vec<Link> {
        let names =
            self.pipeline().into_iter().flat_map(|it| &it.environments).map(|it| it.name.as_str());
        let link = |name: &str| Link {
            label: name.to_owned(),
            to: format!("{path}environment={name}"),
            is_current: name == current,
        };
        names.filter(|name| with_rehearsals || !self.is_rehearsal(name)).map(link).collect()
    }

    pub(super) fn age(&self, at: impl Into<Option<Timestamp>>) -> Age {
        Age { at: at.into(), now: self.now }
    }

    /// Returns a name or a path, in which no character can hide or reorder others.
    pub(super) fn name(&self, name: impl Display) -> String {
        printable(&name.to_string())
    }

    /// Returns a message without secrets or misleading characters.
    pub(super) fn text(&self, text: impl Display) -> String {
        let samples = self.readings.clusters.values().filter_map(|it| it.sample.value());
        let redactors = self
            .pipeline()
            .map(|it| &it.redactor)
            .into_iter()
            .chain(samples.map(|it| &it.redactor));
        let text = vaultyard_runtime::redact::Redactor::together(redactors, &text.to_string());
        Vec::from_iter(text.lines().map(printable)).join("\n")
    }

    pub(super) fn place(&self, place: &Place) -> String {
        if place.is_local() { self.name(place) } else { self.text(place) }
    }

    /// Returns a message of Vaultyard, whose commands can be copied. `cluster` is the one that they apply to.
    pub(super) fn advice(&self, text: &str, cluster: Option<&str>) -> Prose {
        let environment = cluster.filter(|name| *name != ONLY_CLUSTER);
        Prose(
            (self.complete)(&self.text(text), environment).split('`').map(str::to_owned).collect(),
        )
    }

    /// Returns a message of a cluster, or an error. It may quote any text, so only [`REMEDIES`] become commands.
    pub(super) fn report(&self, text: &str, cluster: Option<&str>) -> Prose {
        let parts = text.split('`').enumerate().map(|(at, part)| match at % 2 {
            0 => part.to_owned(),
            _ if REMEDIES.contains(&part) => format!("`{part}`"),
            _ => format!("“{part}”"),
        });
        self.advice(&parts.collect::<String>(), cluster)
    }

    pub(super) fn notice(
        &self,
        tone: Tone,
        title: impl Into<String>,
        problem: &Problem,
        cluster: Option<&str>,
    ) -> Notice {
        let remedy = problem.hint.as_ref().map(|hint| self.advice(hint, cluster));
        let reason = self.report(&problem.message, cluster);
        Notice { tone, title: title.into(), reason, remedy, link: None }
    }
}

//! Renders one server.

use jiff::Timestamp;
use ratatui::style::Modifier;
use ratatui::text::{Line, Span};
use vaultyard_api::Server;

use super::text::{apart, clip, wrap};
use crate::changes::leads;
use crate::or_dash;
use crate::picture::Style;
use crate::status::{left, state};

/// The leader's marker, which is visible without colours.
pub(super) const LEADER: &str = "★";

/// The minimum width for unabbreviated labels.
const ROOMY: usize = 28;

/// A server and the context needed to render it.
#[derive(Clone, Copy)]
pub(super) struct ServerView<'a> {
    pub(super) server: &'a Server,
    /// The leader's applied index.
    pub(super) leader_applied: Option<u64>,
    pub(super) now: Timestamp,
    pub(super) style: Style,
}

impl ServerView<'_> {
    /// Renders the server's name, with a marker if it is the leader.
    pub(super) fn name(&self) -> Span<'static> {
        let mark = if leads(self.server) { LEADER } else { " " };
        let name = Span::raw(format!("{mark} {}", self.server.name));
        if leads(self.server) {
            name.style(self.style.good().add_modifier(Modifier::BOLD))
        } else {
            name
        }
    }

    /// Renders the six lines of a full card.
    pub(super) fn six_lines(&self, columns: usize) -> Vec<Line<'static>> {
        let applied = Span::raw(format!("applied {}", or_dash(self.server.applied_index)));
        let mut lines = vec![
            apart(self.role(), self.state(), columns),
            apart(self.version(), Span::raw(self.host()), columns),
            apart(applied, self.lag(), columns),
            apart(self.vote(), self.labelled_certificate(columns), columns),
        ];
        lines.extend(self.why(columns, 2));
        lines
    }

    /// Renders the three lines of a compact card.
    pub(super) fn three_lines(&self, columns: usize) -> Vec<Line<'static>> {
        let certificate = Span::raw(self.certificate());
        let middle = format!("{} {}", self.version().content, self.vote().content);
        let applied = Span::raw(format!("applied {}", or_dash(self.server.applied_index)));
        let last = self.why(columns, 1).pop();
        vec![
            apart(self.role(), self.state(), columns),
            apart(Span::styled(middle, self.vote().style), certificate, columns),
            last.unwrap_or_else(|| apart(applied, self.lag(), columns)),
        ]
    }

    /// Returns the headings of a wide list.
    pub(super) fn headings() -> Vec<Span<'static>> {
        let headings = [
            "  server",
            "zone",
            "role",
            "state",
            "version",
            "applied",
            "lag",
            "vote",
            "certificate",
        ];
        headings.map(|heading| Span::styled(heading, Modifier::DIM)).into()
    }

    /// Renders one row of a wide list.
    pub(super) fn row(&self) -> Vec<Span<'static>> {
        vec![
            self.name(),
            Span::raw(or_dash(self.server.zone.as_ref())),
            self.role(),
            self.state(),
            self.version(),
            Span::raw(or_dash(self.server.applied_index)),
            self.lag(),
            self.vote(),
            Span::raw(self.certificate()),
        ]
    }

    /// Renders the first line of an entry in a narrow list.
    pub(super) fn short_row(&self) -> Vec<Span<'static>> {
        vec![self.name(), Span::raw(or_dash(self.server.zone.as_ref())), self.role(), self.state()]
    }

    /// Renders the second line of an entry in a narrow list.
    pub(super) fn detail(&self, columns: usize) -> Line<'static> {
        let text = format!(
            "  {} #{} {} {} {}",
            self.version().content,
            or_dash(self.server.applied_index),
            self.lag().content,
            self.vote().content,
            self.certificate()
        );
        Line::styled(clip(&text, columns), Modifier::DIM)
    }

    /// Renders the first reason why it is unhealthy, in at most `most` lines.
    pub(super) fn why(&self, columns: usize, most: usize) -> Vec<Line<'static>> {
        let first = self.server.why.first().map_or("", String::as_str);
        let lines = wrap(first, columns, most).into_iter();
        lines.map(|line| Line::styled(line, self.style.warn())).collect()
    }

    fn role(&self) -> Span<'static> {
        let role = self.server.role;
        if leads(self.server) {
            Span::styled(
                role.to_string().to_uppercase(),
                self.style.good().add_modifier(Modifier::BOLD),
            )
        } else {
            Span::raw(if role == vaultyard_api::Role::None {
                "no role".to_owned()
            } else {
                role.to_string()
            })
        }
    }

    fn state(&self) -> Span<'static> {
        let state = state(self.server);
        let style = match state {
            "unsealed" => self.style.good(),
            "uninitialised" => self.style.warn(),
            _ => self.style.bad(),
        };
        Span::styled(state, style)
    }

    fn version(&self) -> Span<'static> {
        Span::raw(or_dash(self.server.version.as_ref()))
    }

    fn host(&self) -> String {
        self.server.address.trim_start_matches("https://").to_owned()
    }

    fn lag(&self) -> Span<'static> {
        match (self.leader_applied, self.server.applied_index) {
            _ if leads(self.server) => Span::raw("leader"),
            (Some(leader), Some(own)) if own < leader => {
                Span::styled(format!("{} behind", leader - own), self.style.warn())
            }
            (Some(_), Some(_)) => Span::raw("no lag"),
            _ => Span::raw("-"),
        }
    }

    fn vote(&self) -> Span<'static> {
        match self.server.voter {
            Some(true) => Span::raw("voter"),
            Some(false) => Span::styled("no vote", self.style.warn()),
            None => Span::raw("vote -"),
        }
    }

    fn labelled_certificate(&self, columns: usize) -> Span<'static> {
        let label = if columns < ROOMY { "cert" } else { "certificate" };
        Span::raw(format!("{label} {}", self.certificate()))
    }

    /// Returns the time until its certificate expires.
    fn certificate(&self) -> String {
        or_dash(self.server.certificate.as_ref().map(|it| left(&it.not_after, self.now)))
    }
}

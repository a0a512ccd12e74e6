//! Renders the servers in the largest layout that fits: a column of cards per zone, or a list.

use jiff::Timestamp;
use ratatui::buffer::Buffer;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::Modifier;
use ratatui::text::Line;
use ratatui::widgets::{Block, BorderType, Paragraph, Widget};
use vaultyard_api::Status;

use super::server::ServerView;
use super::text::aligned;
use super::{Rows, Style, height};
use crate::changes::leads;

/// The minimum width of a card.
const CARD_WIDTH: u16 = 24;
/// The maximum width of a card.
const WIDEST_CARD: u16 = 40;
/// The minimum width of a list with one line per server.
const LIST_WIDTH: u16 = 74;

/// A layout of the servers.
pub(super) enum Servers<'a> {
    /// Zones as columns, a card for each server.
    Cards { zones: Vec<Zone<'a>>, card: Card },
    /// A full-width list.
    List(Vec<Line<'static>>),
}

/// A zone with its servers.
pub(super) struct Zone<'a> {
    name: &'a str,
    servers: Vec<ServerView<'a>>,
}

/// The level of detail of a card.
#[derive(Clone, Copy)]
pub(super) enum Card {
    /// Shows all fields.
    Roomy,
    /// Omits the address, and shows the reason in place of the index.
    Tight,
}

impl Card {
    /// Returns the height, including the border.
    fn height(self) -> u16 {
        match self {
            Self::Roomy => 8,
            Self::Tight => 5,
        }
    }

    fn lines(self, view: &ServerView<'_>, columns: usize) -> Vec<Line<'static>> {
        match self {
            Self::Roomy => view.six_lines(columns),
            Self::Tight => view.three_lines(columns),
        }
    }
}

impl<'a> Servers<'a> {
    /// Returns the largest layout that fits in `room` rows, or else the smallest.
    pub(super) fn fitting(
        status: &'a Status,
        now: Timestamp,
        style: Style,
        width: u16,
        room: u16,
    ) -> Self {
        let leader = status.servers.iter().find(|server| leads(server));
        let leader_applied = leader.and_then(|leader| leader.applied_index);
        let view =
            status.servers.iter().map(|server| ServerView { server, leader_applied, now, style });
        let view: Vec<ServerView<'_>> = view.collect();
        for card in [Card::Roomy, Card::Tight] {
            let zones = by_zone(&view);
            let fits = width / CARD_WIDTH >= height_of(zones.len());
            let cards = Self::Cards { zones, card };
            if fits && cards.height() <= room {
                return cards;
            }
        }
        let reasons = [2, 1, 0];
        let mut lists = reasons.map(|reasons| Self::List(list(&view, width, reasons))).into_iter();
        lists.find(|list| list.height() <= room).unwrap_or_else(|| Self::List(barest(&view)))
    }

    /// Returns the height in rows.
    pub(super) fn height(&self) -> u16 {
        match self {
            Self::Cards { zones, card } => {
                let most = zones.iter().map(|zone| zone.servers.len()).max().unwrap_or(0);
                1 + card.height() * height_of(most)
            }
            Self::List(lines) => height(lines),
        }
    }

    /// Draws the layout.
    pub(super) fn render(&self, area: Rect, buffer: &mut Buffer) {
        match self {
            Self::Cards { zones, card } => {
                let columns =
                    Layout::horizontal(zones.iter().map(|_| Constraint::Max(WIDEST_CARD)));
                for (zone, area) in zones.iter().zip(columns.split(area).iter()) {
                    zone.render(*card, *area, buffer);
                }
            }
            Self::List(lines) => Paragraph::new(lines.clone()).render(area, buffer),
        }
    }
}

impl Zone<'_> {
    fn render(&self, card: Card, area: Rect, buffer: &mut Buffer) {
        let mut rows = Rows { left: area };
        let title = format!("zone {}", self.name);
        rows.take(vec![Line::styled(title, Modifier::BOLD).centered()], buffer);
        for view in &self.servers {
            let leads = leads(view.server);
            let (border, style) = match leads {
                true => (BorderType::Double, view.style.good()),
                false => (BorderType::Rounded, ratatui::style::Style::new()),
            };
            let mut name = view.name();
            name.content = format!(" {} ", name.content.trim()).into();
            let block = Block::bordered().border_type(border).border_style(style).title_top(name);
            let area = rows.cut(card.height());
            let inner = block.inner(area);
            block.render(area, buffer);
            let inner = Rect { x: inner.x + 1, width: inner.width.saturating_sub(2), ..inner };
            let lines = card.lines(view, usize::from(inner.width));
            Paragraph::new(lines).render(inner, buffer);
        }
    }
}

/// Groups the servers by zone, in order of first appearance.
fn by_zone<'a>(all: &[ServerView<'a>]) -> Vec<Zone<'a>> {
    let mut zones: Vec<Zone<'a>> = Vec::new();
    for view in all {
        let name = view.server.zone.as_deref().unwrap_or("unknown");
        match zones.iter_mut().find(|zone| zone.name == name) {
            Some(zone) => zone.servers.push(*view),
            None => zones.push(Zone { name, servers: vec![*view] }),
        }
    }
    zones
}

/// Renders each server in one or two lines, plus up to `reasons` lines for why it is unhealthy.
fn list(all: &[ServerView<'_>], width: u16, reasons: usize) -> Vec<Line<'static>> {
    let wide = width >= LIST_WIDTH;
    let columns = usize::from(width);
    let mut rows = if wide { vec![ServerView::headings()] } else { Vec::new() };
    rows.extend(all.iter().map(|view| if wide { view.row() } else { view.short_row() }));
    let mut rows = aligned(rows).into_iter();
    let mut lines = Vec::new();
    if wide {
        lines.extend(rows.next());
    }
    for (view, row) in all.iter().zip(rows) {
        lines.push(row);
        if !wide {
            lines.push(view.detail(columns));
        }
        for mut reason in view.why(columns.saturating_sub(2), reasons) {
            reason.spans.insert(0, "  ".into());
            lines.push(reason);
        }
    }
    lines
}

/// Renders each server in one line.
fn barest(all: &[ServerView<'_>]) -> Vec<Line<'static>> {
    aligned(all.iter().map(ServerView::short_row).collect())
}

fn height_of(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

//! Renders the live view of a cluster from the watch state, without I/O.

mod around;
mod server;
mod servers;
mod text;

use jiff::Timestamp;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};
use ratatui::text::Line;
use ratatui::widgets::{Block, Borders, Paragraph, Widget};
use vaultyard_api::Status;

use self::servers::Servers;
use super::seen::WatchState;

/// The minimum width for showing controllers and changes side by side.
const WIDE: u16 = 70;
/// The maximum width. A wider layout would separate related items.
const WIDEST: u16 = 124;
/// The number of lines reserved for changes before the servers get a larger layout.
const CHANGES: u16 = 3;

/// The whole screen.
pub(super) struct Picture<'a> {
    /// The watch state.
    pub(super) seen: &'a WatchState,
    /// The current time.
    pub(super) now: Timestamp,
    /// The display style.
    pub(super) style: Style,
}

impl Widget for Picture<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let mut rows = Rows::within(area);
        rows.take_last(1, around::footer(), buffer);
        let head = around::header(&self, rows.width());
        rows.take(head, buffer);
        let Some(status) = &self.seen.status else { return };
        let below = rows.left;
        self.cluster(status, rows, buffer);
        if self.seen.silence.is_some() {
            // The status is stale.
            buffer.set_style(below, Modifier::DIM);
        }
    }
}

impl Picture<'_> {
    /// Renders everything below the header.
    fn cluster(&self, status: &Status, mut rows: Rows, buffer: &mut Buffer) {
        let width = rows.width();
        let notes = around::notes(status, width, self.style);
        let others = 1 + height(&notes) + self.bottom_least(status, width);
        let room = rows.left.height.saturating_sub(others);
        let servers = Servers::fitting(status, self.now, self.style, width, room);
        // Spare rows become gaps between the parts, starting at the top.
        let spare = room.saturating_sub(servers.height());
        let gap = |before: u16| u16::from(spare > before);

        rows.skip(gap(0));
        rows.take(vec![around::way(status, width, self.style)], buffer);
        rows.skip(gap(1));
        servers.render(rows.cut(servers.height()), buffer);
        rows.skip(gap(2));
        rows.take(notes, buffer);
        self.bottom(status, rows, buffer);
    }

    fn bottom_least(&self, status: &Status, width: u16) -> u16 {
        if width >= WIDE {
            1 + height(&self.controllers(status, width)).max(CHANGES)
        } else {
            2 + height(&self.controllers(status, width)) + CHANGES
        }
    }

    fn controllers(&self, status: &Status, width: u16) -> Vec<Line<'static>> {
        if width >= WIDE {
            around::controllers(status, self.now, left_part(width), self.style)
        } else {
            around::controllers_together(status, self.now, width, self.style)
        }
    }

    /// Renders the controllers and changes in the remaining space.
    fn bottom(&self, status: &Status, mut rows: Rows, buffer: &mut Buffer) {
        let width = rows.width();
        let changes = |width| around::changes(self.seen, self.now, width, self.style);
        let title = around::changes_title(self.seen);
        if width >= WIDE {
            let part = left_part(width);
            let mut left = Rows { left: Rect { width: part, ..rows.left } };
            let right = Rect { x: rows.left.x + part + 2, width: width - part - 2, ..rows.left };
            let mut right = Rows { left: right };
            left.title("controllers", buffer);
            left.take(self.controllers(status, width), buffer);
            right.title(&title, buffer);
            right.take(changes(right.width()), buffer);
        } else {
            rows.title("controllers", buffer);
            rows.take(self.controllers(status, width), buffer);
            rows.title(&title, buffer);
            rows.take(changes(width), buffer);
        }
    }
}

/// Returns the width of the left pane.
fn left_part(width: u16) -> u16 {
    width * 2 / 5
}

/// Allocates the rows of an area from the top. Content that does not fit is omitted.
struct Rows {
    left: Rect,
}

impl Rows {
    /// Wraps an area, with a margin if it is wide enough.
    fn within(area: Rect) -> Self {
        let margin = u16::from(area.width >= 60);
        let width = (area.width - 2 * margin).min(WIDEST);
        Self { left: Rect { x: area.x + margin, width, ..area } }
    }

    fn width(&self) -> u16 {
        self.left.width
    }

    /// Takes the next `height` rows, or as many as remain.
    fn cut(&mut self, height: u16) -> Rect {
        let height = height.min(self.left.height);
        let cut = Rect { height, ..self.left };
        self.left.y += height;
        self.left.height -= height;
        cut
    }

    fn skip(&mut self, height: u16) {
        self.cut(height);
    }

    /// Draws lines into the next rows.
    fn take(&mut self, lines: Vec<Line<'_>>, buffer: &mut Buffer) {
        let area = self.cut(height(&lines));
        Paragraph::new(lines).render(area, buffer);
    }

    /// Draws one line into the last rows.
    fn take_last(&mut self, height: u16, line: Line<'_>, buffer: &mut Buffer) {
        let height = height.min(self.left.height);
        self.left.height -= height;
        let area = Rect { y: self.left.y + self.left.height, height, ..self.left };
        line.render(area, buffer);
    }

    /// Draws a rule with a title.
    fn title(&mut self, title: &str, buffer: &mut Buffer) {
        let title = Line::styled(format!(" {title} "), Modifier::BOLD);
        let block = Block::new().borders(Borders::TOP).border_style(Modifier::DIM);
        block.title_top(title).render(self.cut(1), buffer);
    }
}

fn height(lines: &[Line<'_>]) -> u16 {
    u16::try_from(lines.len()).unwrap_or(u16::MAX)
}

/// The display style. Without colours, every state is still distinguishable by its text or weight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Style {
    /// Whether colours are enabled.
    pub(super) colours: bool,
}

impl Style {
    fn good(self) -> ratatui::style::Style {
        self.colour(Color::Green)
    }

    fn warn(self) -> ratatui::style::Style {
        self.colour(Color::Yellow)
    }

    fn bad(self) -> ratatui::style::Style {
        self.colour(Color::Red).add_modifier(Modifier::BOLD)
    }

    fn colour(self, colour: Color) -> ratatui::style::Style {
        let plain = ratatui::style::Style::new();
        if self.colours { plain.fg(colour) } else { plain }
    }
}

//! The event loop of the live view: polls the status, handles keys and signals, draws, and restores the terminal.

use std::process::ExitCode;

use crossterm::event::{EventStream, KeyCode, KeyEvent, KeyModifiers};
use futures_util::{Stream, StreamExt, stream};
use ratatui::DefaultTerminal;
use tokio::time::MissedTickBehavior;
use vaultyard_api::Status;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{SystemClock, colours_are_welcome};

use super::PAUSE;
use super::picture::{Picture, Style};
use super::seen::WatchState;

/// Shows the live view until the user quits. `status` fetches the cluster's status.
///
/// # Errors
/// Fails if the terminal cannot be set up, read or drawn to.
pub async fn show<F>(status: impl Fn() -> F) -> Result<ExitCode, Failure>
where
    F: Future<Output = Result<Status, Failure>>,
{
    let style = Style { colours: colours_are_welcome() };
    let mut stops = Stops::listen()?;
    let mut screen = Screen::open().map_err(cannot("use", "the terminal"))?;
    let mut keys = EventStream::new();
    let mut looks = std::pin::pin!(looks(status));
    let mut seen = WatchState::nothing(SystemClock.now());
    loop {
        let now = SystemClock.now();
        let draw = |frame: &mut ratatui::Frame<'_>| {
            frame.render_widget(Picture { seen: &seen, now, style }, frame.area());
        };
        screen.terminal.draw(draw).map_err(cannot("draw on", "the terminal"))?;
        tokio::select! {
            Some(answer) = looks.next() => {
                seen.note(SystemClock.now(), answer.map_err(|error| error.message().to_owned()));
            }
            // Any other event, such as a resize, only causes a redraw. A closed terminal sends a signal.
            Some(Ok(event)) = keys.next() => {
                if let Some(code) = event.as_key_press_event().and_then(leaves) {
                    return Ok(code);
                }
            }
            _ = stops.next() => return Ok(interrupted()),
        }
    }
}

/// Polls the status. A stream keeps the request in flight, so that key presses do not restart it.
fn looks<F>(status: impl Fn() -> F) -> impl Stream<Item = Result<Status, Failure>>
where
    F: Future<Output = Result<Status, Failure>>,
{
    let mut pace = tokio::time::interval(PAUSE);
    pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
    stream::unfold((pace, status), async |(mut pace, status)| {
        pace.tick().await;
        Some((status().await, (pace, status)))
    })
}

/// Returns the exit code if this key quits.
fn leaves(key: KeyEvent) -> Option<ExitCode> {
    let control = key.modifiers.contains(KeyModifiers::CONTROL);
    match key.code {
        KeyCode::Char('q') | KeyCode::Esc => Some(ExitCode::SUCCESS),
        KeyCode::Char('c') if control => Some(interrupted()),
        _ => None,
    }
}

fn interrupted() -> ExitCode {
    ExitCode::from(Kind::Interrupted as u8)
}

/// The alternate screen, in raw mode. Dropping it restores the terminal.
struct Screen {
    terminal: DefaultTerminal,
}

impl Screen {
    fn open() -> std::io::Result<Self> {
        match ratatui::try_init() {
            Ok(terminal) => Ok(Self { terminal }),
            Err(error) => {
                // The terminal may be partly initialised.
                ratatui::restore();
                Err(error)
            }
        }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

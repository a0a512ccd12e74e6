//! `vaultyard up --detach`: runs `up` in its own session, and waits until the cluster is ready.

use std::ffi::OsString;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process};
use vaultyard_console::following::Crashes;
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::Control;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;

use crate::arguments::Common;
use crate::output;
use crate::shell::SameCluster;

/// The poll interval.
const PAUSE: Duration = Duration::from_millis(100);
/// The flag that marks the background process.
const IN_BACKGROUND: &str = "--in-background";

/// Returns this process's arguments, with `--detach` replaced by `--in-background`.
pub(super) fn same() -> Vec<OsString> {
    let words = std::env::args_os().skip(1);
    words.map(|word| if word == "--detach" { IN_BACKGROUND.into() } else { word }).collect()
}

/// Returns the arguments for a background `up`, with the document if one is given.
pub(crate) fn up(common: &Common, file: Option<&Path>) -> Vec<OsString> {
    let state = common.state.iter().flat_map(|state| ["--state".into(), state.clone().into()]);
    let verbose = (0..common.verbose).map(|_| "--verbose".into());
    let file = file.into_iter().flat_map(|file| ["--file".into(), file.into()]);
    state.chain(verbose).chain(["up".into(), IN_BACKGROUND.into()]).chain(file).collect()
}

/// Starts the background process with these arguments, and waits until the cluster is ready.
pub(crate) fn run(common: &Common, words_of_it: Vec<OsString>) -> Result<ExitCode, Failure> {
    let folder = local::state::folder(common.state.as_deref())?;
    let words = memfd_create("words", MemfdFlags::CLOEXEC);
    let mut words =
        File::from(words.map_err(cannot("capture", "the output of the background process"))?);
    let mut background = start(words_of_it, &words)?;
    let progress = output::progress(common.quiet);
    let seen = crate::command::wait(watch(&mut background, &folder, &progress));
    progress.end();
    let seen = seen?;
    if seen != StartOutcome::Ready || !common.quiet {
        tell(&mut words)?;
    }
    let pid = background.id();
    match seen {
        StartOutcome::Ready if !common.quiet => {
            let down = SameCluster::of(common, system::variable).command("down");
            eprintln!("Running in the background as process {pid}; `{down}` stops it.");
            Ok(ExitCode::SUCCESS)
        }
        StartOutcome::Ready => Ok(ExitCode::SUCCESS),
        StartOutcome::Late => {
            let late =
                format!("the cluster is serving but not ready, in the background as process {pid}");
            Err(Failure::text(Kind::NotInTime, late)
                .hint("run `vaultyard why` to see what is missing, or `vaultyard down` to stop it"))
        }
        StartOutcome::Ended(code) => Ok(ExitCode::from(code)),
    }
}

/// The outcome of starting the background process.
#[derive(PartialEq)]
enum StartOutcome {
    /// Its cluster is ready.
    Ready,
    /// Its cluster is serving, but was not ready in time.
    Late,
    /// It exited with this code.
    Ended(u8),
}

/// Starts the process. Its startup output is captured in memory, so it can be shown even if no file is writable.
fn start(arguments: Vec<OsString>, words: &File) -> Result<Child, Failure> {
    let program = system::own_program_or_refuse()?;
    let mut command = Command::new(&program);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null());
    command.stderr(
        words.try_clone().map_err(cannot("capture", "the output of the background process"))?,
    );
    system::start_in_background(&mut command).map_err(cannot("start", &program))
}

/// Waits until the process is ready, times out, or exits. Interrupting the wait also stops the cluster.
async fn watch(
    background: &mut Child,
    folder: &Path,
    progress: &Progress,
) -> Result<StartOutcome, Failure> {
    let control = Control::new(folder, &folder.join("control.sock")).of(background.id());
    let mut stops = Stops::listen()?;
    let (began, mut crashes) = (Instant::now(), Crashes::default());
    loop {
        let waited = background.try_wait().map_err(cannot("wait for", "the background process"));
        if let Some(status) = waited? {
            let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
            return Ok(StartOutcome::Ended(code));
        }
        if let Ok(status) = control.status().await {
            progress.waiting(&status.reason);
            crashes.check(&status, began.elapsed())?;
            match status.phase.as_str() {
                "Ready" => return Ok(StartOutcome::Ready),
                "Degraded" => return Ok(StartOutcome::Late),
                _ => {}
            }
        }
        tokio::select! {
            () = tokio::time::sleep(PAUSE) => {}
            _ = stops.next() => ask_to_stop(background),
        }
    }
}

fn ask_to_stop(background: &Child) {
    let pid = i32::try_from(background.id()).ok().and_then(Pid::from_raw);
    // It may have just exited, in which case the next poll returns its exit code.
    pid.map(|pid| kill_process(pid, Signal::TERM).ok());
}

fn tell(words: &mut File) -> Result<(), Failure> {
    let mut text = String::new();
    let read = words.seek(SeekFrom::Start(0)).and_then(|_| words.read_to_string(&mut text));
    read.map_err(cannot("read", "the output of the background process"))?;
    eprint!("{text}");
    Ok(())
}

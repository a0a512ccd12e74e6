//! The soak test: kills `vaultyard up` or its servers at random moments. After each kill, the cluster must work, its
//! keys must verify, and every acknowledged write must have been applied exactly once.
//!
//! `--kills N` rounds (default 50) run on `--lanes N` parallel clusters (default 3), because a cluster spends most of
//! its time waiting. `--seed N` repeats the same rounds in the same lanes, as far as timing allows.

use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use vaultyard_e2e::journal::Journal;
use vaultyard_e2e::{Cluster, Dice, Home, SERVERS};

/// The latest kill time after the start of `up`. A first start takes about this long.
const LATEST_MOMENT: Duration = Duration::from_secs(8);
/// The number of rounds after which a cluster is replaced. This bounds the writes that are read back after each kill.
const OLDEST: usize = 8;

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let Some(options) = Options::read(&words) else {
        eprintln!("soak [--kills N] [--lanes N] [--seed N]");
        return ExitCode::from(2);
    };
    let Options { kills, lanes, seed } = options;
    println!("seed {seed}, {lanes} lanes");
    let began = Instant::now();
    std::thread::scope(|scope| {
        for lane in 1..=lanes {
            // The first lanes get the remainder.
            let share = kills / lanes + u64::from(lane <= kills % lanes);
            scope.spawn(move || run(lane, share, Dice::new(seed, lane)));
        }
    });
    let seconds = began.elapsed().as_secs_f64();
    println!("{kills} kills survived in {seconds:.0} s, seed {seed}, {lanes} lanes");
    ExitCode::SUCCESS
}

/// Runs the rounds of one lane in sequence.
fn run(lane: u64, rounds: u64, mut dice: Dice) {
    let mut kept = None;
    for number in 1..=rounds {
        let round = Round::draw(&mut dice);
        println!("lane {lane}, {number}/{rounds}: {round:?}");
        let began = Instant::now();
        kept = Some(play(&round, kept));
        let seconds = began.elapsed().as_secs_f64();
        println!("lane {lane}, {number}/{rounds}: recovered after {seconds:.1} s");
    }
}

struct Options {
    kills: u64,
    lanes: u64,
    seed: u64,
}

impl Options {
    fn read(words: &[String]) -> Option<Self> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs());
        let mut options = Self { kills: 50, lanes: 3, seed: now };
        for pair in words.chunks(2) {
            let [name, value] = pair else { return None };
            match name.as_str() {
                "--kills" => options.kills = value.parse().ok()?,
                "--lanes" => options.lanes = value.parse().ok().filter(|lanes| *lanes > 0)?,
                "--seed" => options.seed = value.parse().ok()?,
                _ => return None,
            }
        }
        Some(options)
    }
}

/// The processes to kill.
#[derive(Debug, Clone, Copy)]
enum Victim {
    /// Vaultyard, which also stops its servers.
    Vaultyard,
    /// One server.
    Server(&'static str),
    /// All servers.
    Servers,
    /// All servers, and Vaultyard immediately afterwards.
    Everything,
}

/// The plan of one round.
#[derive(Debug)]
struct Round {
    /// Whether to use a new cluster or that of the previous round.
    new_cluster: bool,
    victim: Victim,
    /// The kill time, measured from the start of `up`.
    moment: Duration,
    /// Whether the round finishes with Ctrl-C, or with a crash that the next round recovers from.
    ends_in_order: bool,
}

impl Round {
    fn draw(dice: &mut Dice) -> Self {
        let victim = match dice.below(6) {
            0..=2 => Victim::Vaultyard,
            3 => Victim::Server(SERVERS[usize::try_from(dice.below(3)).unwrap_or_default()]),
            4 => Victim::Servers,
            _ => Victim::Everything,
        };
        let latest = u64::try_from(LATEST_MOMENT.as_millis()).unwrap_or(u64::MAX);
        Self {
            new_cluster: dice.below(2) == 0,
            victim,
            moment: Duration::from_millis(dice.below(latest)),
            ends_in_order: dice.below(2) == 0,
        }
    }
}

/// A cluster's home directory and all writes to the cluster.
struct Kept {
    home: Home,
    journals: Vec<Journal>,
}

fn play(round: &Round, kept: Option<Kept>) -> Kept {
    let fresh = || Kept { home: Home::new(), journals: Vec::new() };
    let goes_on = |kept: &Kept| !round.new_cluster && kept.journals.len() < OLDEST;
    let kept = kept.filter(goes_on).unwrap_or_else(fresh);
    let Kept { home, mut journals } = kept;

    let mut cluster = Cluster::starting(home, &[]);
    std::thread::sleep(round.moment);
    match round.victim {
        Victim::Vaultyard => cluster = Cluster::starting(cluster.crash(), &[]),
        // Ignore a status from before the kill.
        Victim::Server(name) => drop(cluster.recovers_from(&[name], |it| it.kill(&[name]))),
        Victim::Servers => drop(cluster.recovers_from(&SERVERS, |it| it.kill(&SERVERS))),
        Victim::Everything => {
            cluster.kill(&SERVERS);
            cluster = Cluster::starting(cluster.crash(), &[]);
        }
    }

    cluster.wait_until_ready();
    cluster.keys_verify();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    journals.push(writing.stop());
    for journal in &journals {
        assert_eq!(cluster.faults_of(journal), [], "{round:?}\n{}", cluster.up().said());
    }
    let home = if round.ends_in_order { cluster.stop() } else { cluster.crash() };
    Kept { home, journals }
}

//! Runs the phases of a test run, and reports how long each took.

use std::time::{Duration, Instant};

/// The heading and duration of each phase that has run.
#[derive(Default)]
pub(super) struct Phases(Vec<(&'static str, Duration)>);

impl Phases {
    /// Runs `phases`, then prints their durations, whether or not they passed.
    pub(super) fn timed(
        phases: impl FnOnce(&mut Self) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut finished = Self::default();
        let outcome = phases(&mut finished);
        println!("\n== durations\n{}", finished.table());
        outcome.inspect(|()| println!("== passed"))
    }

    /// Runs one phase. Its error includes the heading.
    pub(super) fn run<T>(
        &mut self,
        heading: &'static str,
        phase: impl FnOnce() -> Result<T, String>,
    ) -> Result<T, String> {
        println!("\n== {heading}");
        let began = Instant::now();
        let outcome = phase();
        self.0.push((heading, began.elapsed()));
        outcome.map_err(|reason| format!("{reason}\n\n== FAILED: {heading}"))
    }

    fn table(&self) -> String {
        let total = ("total", self.0.iter().map(|(_, duration)| *duration).sum());
        let row = |(heading, duration): &(&str, Duration)| {
            format!(
                "{:>4} min {:>2} s  {heading}\n",
                duration.as_secs() / 60,
                duration.as_secs() % 60
            )
        };
        self.0.iter().chain([&total]).map(row).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_stops_at_the_first_failing_phase_and_names_it() {
        let outcome = Phases::timed(|phases| {
            phases.run("one", || Ok(()))?;
            phases.run::<()>("two", || Err("broken".to_owned()))?;
            phases.run("three", || panic!("reached"))
        });
        assert_eq!(outcome.unwrap_err(), "broken\n\n== FAILED: two");
    }

    #[test]
    fn the_table_lists_each_phase_and_the_total() {
        let phases = Phases(vec![("a", Duration::from_secs(59)), ("b", Duration::from_secs(62))]);
        assert_eq!(phases.table(), "   0 min 59 s  a\n   1 min  2 s  b\n   2 min  1 s  total\n");
    }
}

//! End-to-end tests of the built binary with real servers on one machine. They form one test binary, so that the tests
//! of all files run in parallel.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod bad_input;
mod bad_versions;
mod certificates;
mod checker;
mod client_program;
mod clock;
mod crash;
mod delivery;
mod disk;
mod dns;
mod faithful;
mod faults;
mod first_run;
mod import;
mod keys;
mod kills;
mod misplaced_data;
mod packages;
mod plugins;
mod prerequisites;
mod proxy_load;
mod public_certificate;
mod rekeys;
mod released;
mod removed_logins;
mod removed_server;
mod rollout;
mod rollout_troubles;
mod run_command;
mod safety;
mod scale;
mod seal;
mod second_up;
mod secrets;
mod settings;
mod shared_storage;
mod snapshots;
mod soak;
mod state_folder;
mod surroundings;
mod take_over;
mod take_place;
mod vault;
mod vulnerabilities;

//! Runs release checks against a real OpenBao server.

#![allow(clippy::unwrap_used)] // Tests may panic on unexpected results.

mod certificates;
mod commands;
mod failing;
mod passing;
mod server;
mod waiting;

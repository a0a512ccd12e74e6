//! Renders the model into the configuration files and objects of each target. Everything here is pure and infallible,
//! because the model is already validated.

pub mod kubernetes;
pub mod monitoring;
pub mod prerequisites;
#[cfg(test)]
mod sample;
pub mod server_configuration;
pub mod server_log;
pub mod systemd;

pub use server_configuration::{Owner, Paths, server_configuration};
pub use systemd::{Unit, systemd_template, systemd_unit};

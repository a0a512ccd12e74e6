//! Scans container images, matches them against known vulnerabilities, and checks them against a policy.

pub mod advisories;
pub mod check;
pub mod container_analysis;
pub mod cyclonedx;
pub mod examine;
pub mod finding;
pub mod gate;
pub mod inventory;
mod json;
pub mod sarif;
pub mod servers;
pub mod signature;
pub mod versions;
pub mod vex;

pub use finding::Finding;
pub use inventory::{Inventory, Package};

//! Snapshots of a cluster's data. They are taken from the leader, verified while they stream, and stored encrypted.
//!
//! - [`archive`]: the server's archive format and its checksums.
//! - [`file`](mod@file): the stored format, a plaintext header and the encrypted archive.
//! - [`folder`]: the local snapshot directory.
//! - [`repository`]: that directory, plus an optional bucket that snapshots are moved to.
//! - [`probe`]: tests that the bucket works.
//! - [`schedule`]: when a snapshot is due, and which ones to delete.
//! - [`take`](mod@take), [`verify`](mod@verify) and [`restore`]: the operations on snapshots.
//!
//! A snapshot contains all of the cluster's data, encrypted by its seal, but no raft peers or unseal keys. It is
//! useless without the keys of the [`Generation`](vaultyard_keys::record::Generation) in its header.

pub mod archive;
pub mod file;
pub mod folder;
mod pieces;
pub mod probe;
pub mod repository;
pub mod restore;
pub mod schedule;
pub mod take;
pub mod transfer;
pub mod verify;

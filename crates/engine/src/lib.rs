//! The loops: observe (I/O), plan (pure), execute (no choices), report.
//!
//! All I/O is behind the ports of `vaultyard-model`, so the same loops run on one machine and on Kubernetes. Each file
//! is one loop:
//!
//! | file | loop |
//! |---|---|
//! | [`supervisor`] | start one server's process, and restart it when it exits |
//! | [`reconcile_loop`] | run the rounds of one [`Reconciler`](vaultyard_model::port::reconciler::Reconciler) |
//! | [`rollout`] | update the servers to match the document, one at a time |
//! | [`prober`] | read through the leader with a token, and fetch the raft configuration |
//! | [`watcher`] | observe all servers, restart those that only appear healthy, publish the status |
//! | [`departure`] | remove a server from raft permanently |
//! | [`shutdown`] | stop all servers in order |

pub mod departure;
pub mod prober;
pub mod reconcile_loop;
pub mod reports;
pub mod rollout;
pub mod shutdown;
pub mod supervisor;
pub mod watcher;

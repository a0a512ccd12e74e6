//! The control socket, through which other commands talk to a running `up`. It speaks HTTP/1.1 over a unix socket in
//! the state directory, which only the owner can access.

pub mod client;
pub mod server;

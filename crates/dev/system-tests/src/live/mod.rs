//! The code blocks of the manual, typed on hosts, and a client that polls a website.

pub(crate) mod adopt;
pub mod client;
pub(crate) mod documents;

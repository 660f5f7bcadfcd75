//! What the dialects (pcs, the classic tools) share: where a command's CIB is, options, output, files, the agents of
//! this host. Nothing here has words of its own for users but where a file or the cluster cannot be reached.

pub mod archive;
pub mod authors;
pub mod checkup;
pub mod cib_file;
pub mod clock;
pub mod codes;
pub mod colour;
pub mod conflicts;
pub mod copies;
pub mod effect;
pub mod exit;
pub mod export;
pub mod fencing;
pub mod files;
mod frame;
pub mod guards;
pub mod health;
pub mod hint;
pub mod itself;
pub mod lifetime;
pub mod local_agents;
pub mod maintenance;
pub mod metrics;
pub mod options;
pub mod outlook;
pub mod output;
pub mod overwrite;
pub mod own;
pub mod picture;
pub mod place;
mod problem;
mod replace;
pub mod session;
pub mod status;
pub mod text_file;
pub mod trial;
pub mod version;

pub use effect::Effect;
pub use frame::{tool, usage};
pub use problem::{Cause, Problem};
pub use replace::{private_directory, replace_file, replace_private_file};
pub use session::Session;
pub use view::plain::plain;

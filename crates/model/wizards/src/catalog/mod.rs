//! All wizards.

mod basic;
mod crmsh_names;
mod databases;
mod disk;
mod replicated;
mod servers;
mod service;
mod storage;

pub use disk::DiskParts;
pub use replicated::{DatabaseParts, database_parts, only_on};
pub use service::{
    SERVICE, SERVICE_SETTINGS, UnitNeeds, gateway_id, gateway_parts, service_address, service_parts,
    service_settings,
};

use crate::Wizard;

/// By category, then by name.
pub static ALL: &[Wizard] = &[
    crmsh_names::LIBVIRT,
    basic::MAIL,
    basic::SYSTEMD,
    basic::ADDRESS,
    basic::MACHINE,
    crmsh_names::DATABASE,
    databases::GALERA,
    databases::MARIADB,
    databases::POSTGRESQL,
    databases::POSTGRESQL_PAF,
    databases::REDIS,
    servers::APACHE,
    servers::HAPROXY,
    servers::NFS,
    servers::NGINX,
    storage::DLM,
    storage::DRBD,
    crmsh_names::EXPORTFS,
    storage::FILESYSTEM,
    storage::GFS2,
    storage::LVM,
    crmsh_names::OCFS2,
];

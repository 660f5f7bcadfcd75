//! All wizards.

mod basic;
mod databases;
mod servers;
mod storage;

use crate::Wizard;

/// By category, then by name.
pub static ALL: &[Wizard] = &[
    basic::MAIL,
    basic::SYSTEMD,
    basic::ADDRESS,
    basic::MACHINE,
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
    storage::FILESYSTEM,
    storage::GFS2,
    storage::LVM,
];

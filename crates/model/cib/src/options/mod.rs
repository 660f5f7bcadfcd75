//! Option tables as data, and the cluster options in force (rule 1.4).

mod cluster;
mod meant;
mod names;
mod read;
mod tables;

pub use cluster::{
    ClusterOptions, EffectiveOptions, FencingAction, HealthStrategy, NoQuorumPolicy, PlacementStrategy,
};
pub use meant::{Meant, without_strays};
pub(crate) use names::{is_renamed, take_back_other_names};
pub use tables::{
    CLUSTER_OPTIONS, FENCING_PARAMETERS, OPERATION_ATTRIBUTES, OptionInfo, OptionKind,
    RESOURCE_META_ATTRIBUTES, closest, did_you_mean, find,
};

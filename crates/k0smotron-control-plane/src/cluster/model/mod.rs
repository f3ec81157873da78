//! Layer 1: what is observed and what is wanted, as plain data.

pub(crate) mod attempt;
pub(crate) mod data_record;
pub mod desired;
pub mod endpoint;
pub(crate) mod etcd_certificates;
pub mod facts;
pub(crate) mod hosting;
pub mod labels;
pub(crate) mod members;
pub mod names;
pub(crate) mod observed;
pub(crate) mod ownership;
pub(crate) mod placement;
pub(crate) mod quorum;
pub(crate) mod quota;
pub(crate) mod record;
pub(crate) mod recovery;
pub(crate) mod routes;
pub(crate) mod served;
pub(crate) mod space;
pub(crate) mod storage;
pub(crate) mod tuned;
pub(crate) mod unpacked;

pub(crate) use api::quantity;

//! Layer 1: what is observed and what is wanted, as plain data.

pub mod attempt;
pub mod data_record;
pub mod endpoint;
pub mod etcd_certificates;
pub mod facts;
pub mod hosting;
pub mod labels;
pub mod members;
pub mod names;
pub mod observed;
pub mod ownership;
pub mod placement;
pub mod quorum;
pub mod quota;
pub mod record;
pub mod recovery;
pub mod routes;
pub mod served;
pub mod space;
pub mod storage;
pub mod tuned;
pub mod unpacked;
pub mod wanted;

pub use api::quantity;

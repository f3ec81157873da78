//! Where the API is reached: Services, Ingresses and Gateways.

mod act;
pub mod exposure;
pub mod facts;
mod observe;
pub mod plan;
pub mod published;
pub mod routing;
pub mod status;
#[cfg(test)]
mod tests;

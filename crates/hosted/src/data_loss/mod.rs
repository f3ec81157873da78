//! A cluster whose data is gone stays down, until the data is back or a user gives it up (H-73).

pub mod loss;
pub mod plan;
#[cfg(test)]
mod tests;

mod model;
mod repairs;
mod rollouts;
mod rules;
mod updates;

//! Properties of the planner on random histories.

mod histories;
mod rollouts;

//! Named fault points that let tests kill the process before or after any step. Release builds use a no-op hook.

/// A hook called at every fault point. Points are named `keys/STEP/before` and `keys/STEP/after`, and likewise for
/// `access`, `rekey` and `rollout`.
pub trait FaultHook: Send + Sync {
    /// Called at each point. To inject a fault, do not return.
    fn reached(&self, point: &str);
}

/// A hook that does nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoFaults;

impl FaultHook for NoFaults {
    fn reached(&self, _point: &str) {}
}

/// Returns the names of the points before and after a step.
pub fn points(area: &str, step: &str) -> [String; 2] {
    [format!("{area}/{step}/before"), format!("{area}/{step}/after")]
}

//! The actors that find dead replicas and lost work, and bring the work back.

pub mod heartbeat;
pub mod loss_detector;
pub mod pel_reaper;
pub mod reconciler;

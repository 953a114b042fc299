/// The part of `--autopilot` that runs in a member: it admits, replaces and promotes members, keeps the backend below
/// its quota, and checks the member's own hash. [dev.cetera.node.join] is the side of a member without data.
///
/// Start at [Autopilot]. An [Observer] collects an [Observation], [Planner] turns it into a [Plan], and [Autopilot]
/// proposes its step. [QuotaTask] and [QuotaPlanner] do the same for the local backend. Nothing here owns a thread.
@NullMarked
package dev.cetera.node.autopilot;

import org.jspecify.annotations.NullMarked;

/// Examines and controls the systemd unit of a member. Start at [Unit]. What a unit runs is read from systemd and
/// from `/proc`, and never from a unit file.
@NullMarked
package dev.cetera.ctl.systemd;

import org.jspecify.annotations.NullMarked;

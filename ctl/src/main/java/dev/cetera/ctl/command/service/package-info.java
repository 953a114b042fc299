/// The `service` commands, which move a systemd unit from etcd to Cetera ([TakeOver]) and back ([HandBack]).
///
/// Both examine first, and change nothing until they have stored a [MoveRecord]. From then on the unit can always start
/// one of the two programs, and a repeated command continues from the record.
///
/// The decisions are pure functions: [MovePlanner] chooses the plan and each step, which [Mover] carries out, and
/// [StopPlanner] decides whether the member may stop, on the observations of [StopGuard].
@NullMarked
package dev.cetera.ctl.command.service;

import org.jspecify.annotations.NullMarked;

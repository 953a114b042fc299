/// The `service` commands, which move a systemd unit from etcd to Cetera ([TakeOver]) and back ([HandBack]).
///
/// Both examine first, and change nothing until they have stored a [MoveRecord]. From then on the unit can always start
/// one of the two programs, and a repeated command continues from the record.
@NullMarked
package dev.cetera.ctl.command.service;

import org.jspecify.annotations.NullMarked;

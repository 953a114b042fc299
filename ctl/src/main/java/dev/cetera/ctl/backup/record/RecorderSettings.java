package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.rpc.Target;
import java.time.Duration;
import java.util.function.Consumer;

/// The configuration of a [Recorder]. Immutable.
///
/// @param timeout the timeout for short calls
/// @param hashInterval zero to record no hashes
/// @param retention zero to delete nothing
/// @param info receives log lines from any thread, as does `warnings`
public record RecorderSettings(
        Target cluster,
        Duration timeout,
        Duration snapshotInterval,
        Duration hashInterval,
        Duration retention,
        Consumer<String> info,
        Consumer<String> warnings) {}

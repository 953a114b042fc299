package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.rpc.Target;
import dev.cetera.disk.Disk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;

/// What a [Recorder] records, where to, and how often. Immutable.
///
/// @param timeout for a short call
/// @param hashInterval zero to record no hashes
/// @param retention zero to delete nothing
/// @param info receives log lines from any thread, as does `warnings`
public record RecorderSettings(
        Target cluster,
        Duration timeout,
        Disk disk,
        Path directory,
        Duration snapshotInterval,
        Duration hashInterval,
        Duration retention,
        Consumer<String> info,
        Consumer<String> warnings) {}

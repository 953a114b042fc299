package dev.cetera.lab.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// What a client has reported of a watch on one key, or of a lease. Guarded by its own monitor.
final class StreamLog {
    /// The version that a watched key has when the watch is created.
    private static final long INITIAL_VERSION = 1;

    private final List<Long> versions = new ArrayList<>();
    private int progressNotifications;
    private @Nullable String endCause;

    synchronized void onEvent(long version) {
        versions.add(version);
    }

    synchronized void onProgress() {
        progressNotifications++;
    }

    synchronized void onEnd(String cause) {
        if (endCause == null) {
            endCause = cause;
        }
    }

    synchronized @Nullable String endCause() {
        return endCause;
    }

    synchronized boolean hasReached(long version) {
        return versions.stream().anyMatch(seen -> seen >= version);
    }

    /// Records the outcomes of a watch whose key now has `finalVersion`.
    synchronized void judge(String watch, long finalVersion, Outcomes.Recorder recorder) {
        boolean survived = hasReached(finalVersion);
        recorder.record(watch + " survives", survived, Objects.requireNonNullElse(endCause, "stalled"));
        boolean replayed = versions.contains(INITIAL_VERSION);
        // Some clients replay that event whenever they resume. A watch that ended instead is no better.
        if (survived || replayed) {
            recorder.record(watch + " has no event from before its creation", !replayed, "replayed");
        }
        var later =
                versions.stream().filter(version -> version != INITIAL_VERSION).toList();
        var expected = LongStream.rangeClosed(INITIAL_VERSION + 1, INITIAL_VERSION + later.size())
                .boxed()
                .toList();
        recorder.record(watch + " loses and repeats no event", later.equals(expected), "versions " + later);
        recorder.record(watch + " has no progress notification", progressNotifications == 0, "not requested");
    }
}

package dev.cetera.mvcc;

import java.util.ArrayList;
import java.util.List;

/// Builds a [History] change by change, within size limits. Confined to one thread.
final class HistoryBuilder {
    /// The heap that a change takes besides its key-value, here and in the caller.
    private static final long CHANGE_OVERHEAD_BYTES = 128;

    private final long revision;
    private final History.Limits limits;
    private final List<Changes> changes = new ArrayList<>();
    private List<Event> events = new ArrayList<>();
    private long currentRevision;
    private long nextRevision;
    private long bytes;
    private long revisionBytes;

    HistoryBuilder(long revision, History.Limits limits) {
        this.revision = revision;
        this.limits = limits;
        nextRevision = revision + 1;
    }

    /// Adds the log's current change. Returns false if its revision is beyond the limits, and omits that revision.
    boolean add(RevisionLog log) {
        if (log.main() != currentRevision) {
            if (!events.isEmpty() && (changes.size() + 1 >= limits.maxRevisions() || bytes >= limits.maxBytes())) {
                nextRevision = log.main();
                return false;
            }
            closeRevision();
            currentRevision = log.main();
        }
        var event = log.event();
        long eventBytes = CHANGE_OVERHEAD_BYTES + event.kv().encoded().length;
        bytes += eventBytes;
        revisionBytes += eventBytes;
        if (revisionBytes > limits.maxRevisionBytes()) {
            events.clear();
            nextRevision = currentRevision;
            return false;
        }
        events.add(event);
        return true;
    }

    History build() {
        closeRevision();
        return new History(List.copyOf(changes), nextRevision, revision);
    }

    private void closeRevision() {
        if (!events.isEmpty()) {
            changes.add(new Changes(currentRevision, List.copyOf(events)));
            events = new ArrayList<>();
            revisionBytes = 0;
        }
    }
}

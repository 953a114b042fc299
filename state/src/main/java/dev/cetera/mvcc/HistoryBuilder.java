package dev.cetera.mvcc;

import java.util.ArrayList;
import java.util.List;

/// Builds a [History] change by change, within size limits. Confined to one thread.
final class HistoryBuilder {
    private final long revision;
    private final int maxRevisions;
    private final long maxBytes;
    private final List<Changes> changes = new ArrayList<>();
    private List<Event> events = new ArrayList<>();
    private long main;
    private long next;
    private long bytes;

    HistoryBuilder(long revision, int maxRevisions, long maxBytes) {
        this.revision = revision;
        this.maxRevisions = maxRevisions;
        this.maxBytes = maxBytes;
        next = revision + 1;
    }

    /// Adds the log's current change. Returns false, without adding it, if it starts a revision beyond the limits.
    boolean add(RevisionLog log) {
        if (log.main() != main) {
            if (!events.isEmpty() && (changes.size() + 1 >= maxRevisions || bytes >= maxBytes)) {
                next = log.main();
                return false;
            }
            closeRevision();
            main = log.main();
        }
        var kv = log.eventKeyValue();
        bytes += kv.encoded().length;
        events.add(new Event(log.isTombstone() ? Event.Type.DELETE : Event.Type.PUT, kv));
        return true;
    }

    History history() {
        closeRevision();
        return new History(List.copyOf(changes), next, revision);
    }

    private void closeRevision() {
        if (!events.isEmpty()) {
            changes.add(new Changes(main, List.copyOf(events)));
            events = new ArrayList<>();
        }
    }
}

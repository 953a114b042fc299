package dev.cetera.lab.check;

import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.model.State;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The order that [StrictSerializability] found: the events of each revision and their cause. Immutable.
public final class Linearization {
    /// One revision.
    ///
    /// @param events the events in sub-revision order, each with the previous key-value as `prev_kv`
    /// @param operation the operation that caused them; null for a lease expiry
    /// @param lease the lease that ended at this revision; 0 for none
    /// @param notBefore the earliest time at which it can have taken effect
    /// @param notAfter the time by which a client had observed it; [Operation#NEVER] if none did
    public record RevisionRecord(
            long revision,
            List<Event> events,
            @Nullable Operation operation,
            long lease,
            long notBefore,
            long notAfter) {
        public RevisionRecord {
            events = List.copyOf(events);
        }
    }

    private final List<RevisionRecord> records;
    private final State finalState;
    private final @Nullable String undecidedReason;

    private Linearization(List<RevisionRecord> records, State finalState, @Nullable String undecidedReason) {
        this.records = List.copyOf(records);
        this.finalState = finalState;
        this.undecidedReason = undecidedReason;
    }

    /// Returns a decided linearization.
    ///
    /// @param records one record per revision, contiguous from revision 2
    static Linearization of(List<RevisionRecord> records, State finalState) {
        return new Linearization(records, finalState, null);
    }

    static Linearization undecided(String reason) {
        return new Linearization(List.of(), State.EMPTY, reason);
    }

    /// Returns false if the search reached its step limit. In that case there are no revision records, and the
    /// history is neither confirmed nor refuted.
    public boolean isDecided() {
        return undecidedReason == null;
    }

    /// Returns why the search gave up, or null if it did not.
    public @Nullable String undecided() {
        return undecidedReason;
    }

    /// Returns one record per revision, starting at revision 2.
    public List<RevisionRecord> records() {
        return records;
    }

    /// Returns the newest known revision.
    public long revision() {
        return records.size() + 1L;
    }

    /// Returns the record of a revision between 2 and [#revision].
    public RevisionRecord recordAt(long revision) {
        return records.get((int) revision - 2);
    }

    /// Returns all key-values at a revision, sorted by key.
    public List<KeyValue> keysAt(long revision) {
        return finalState.keysAt(revision);
    }
}

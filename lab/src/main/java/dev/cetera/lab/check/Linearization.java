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

    private final List<RevisionRecord> chapters;
    private final State last;
    private final @Nullable String undecided;

    private Linearization(List<RevisionRecord> chapters, State last, @Nullable String undecided) {
        this.chapters = List.copyOf(chapters);
        this.last = last;
        this.undecided = undecided;
    }

    /// @param chapters from revision 2 on, without a gap
    static Linearization of(List<RevisionRecord> chapters, State last) {
        return new Linearization(chapters, last, null);
    }

    static Linearization undecided(String why) {
        return new Linearization(List.of(), State.EMPTY, why);
    }

    /// False when no order of the operations was found within the bounds of the search. Then there are no
    /// chapters, and nobody knows whether the history is right.
    public boolean isDecided() {
        return undecided == null;
    }

    /// Why the search gave up; null when it did not.
    public @Nullable String undecided() {
        return undecided;
    }

    /// One for each revision, from 2 on.
    public List<RevisionRecord> chapters() {
        return chapters;
    }

    /// The newest revision that anybody knows of.
    public long revision() {
        return chapters.size() + 1L;
    }

    /// What happened at a revision, from 2 to [#revision].
    public RevisionRecord chapter(long revision) {
        return chapters.get((int) revision - 2);
    }

    /// All keys in order, as they were at a revision.
    public List<KeyValue> keysAt(long revision) {
        return last.keysAt(revision);
    }

    /// At the end of all.
    State last() {
        return last;
    }
}

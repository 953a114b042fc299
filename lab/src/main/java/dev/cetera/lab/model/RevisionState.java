package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All keys at one revision, with links to earlier revisions. Immutable.
///
/// @param events the events of this revision, in order, with their previous key-values
/// @param before the previous revision; null for the first
/// @param jump a skip pointer for going back `n` revisions in O(log n) steps (Myers's skew-binary scheme)
/// @param print a fingerprint that almost certainly differs between histories
record RevisionState(
        long revision,
        SortedTree<ByteString, KeyValue> keys,
        List<Event> events,
        @Nullable RevisionState before,
        @Nullable RevisionState jump,
        long print) {
    static final RevisionState FIRST = new RevisionState(
            1, SortedTree.empty(ByteString.unsignedLexicographicalComparator()), List.of(), null, null, 0);

    RevisionState next(SortedTree<ByteString, KeyValue> now, List<Event> changes) {
        var far = jump != null && jump.jump != null && revision - jump.revision == jump.revision - jump.jump.revision
                ? jump.jump
                : this;
        long mixed = print;
        for (var event : changes) {
            mixed = mix(mixed, event);
        }
        return new RevisionState(revision + 1, now, List.copyOf(changes), this, far, mixed);
    }

    private static long mix(long print, Event event) {
        var kv = event.getKv();
        long mixed = print * 0x9E3779B97F4A7C15L + event.getTypeValue() + 1;
        mixed = (mixed ^ kv.getKey().hashCode()) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ kv.getValue().hashCode() ^ mixed >>> 29) * 0x94D049BB133111EBL;
        return (mixed ^ kv.getLease() ^ mixed >>> 32) * 0xD6E8FEB86659FD93L + kv.getModRevision();
    }

    /// Returns the state at a revision between the first and this one.
    RevisionState at(long target) {
        var revisionState = this;
        while (revisionState.revision > target) {
            var nearer = revisionState.before;
            if (nearer == null) {
                throw new IllegalArgumentException("there is no revision " + target);
            }
            revisionState =
                    revisionState.jump != null && revisionState.jump.revision >= target ? revisionState.jump : nearer;
        }
        return revisionState;
    }
}

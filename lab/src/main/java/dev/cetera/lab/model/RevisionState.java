package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All keys at one revision, with links to earlier revisions. Immutable.
///
/// @param events the events of this revision, in order, with their previous key-values
/// @param previous the previous revision; null for the first
/// @param jump a skip pointer for going back `n` revisions in O(log n) steps (Myers's skew-binary scheme)
/// @param fingerprint a fingerprint that almost certainly differs between histories
record RevisionState(
        long revision,
        SortedTree<ByteString, KeyValue> keys,
        List<Event> events,
        @Nullable RevisionState previous,
        @Nullable RevisionState jump,
        long fingerprint) {
    static final RevisionState FIRST = new RevisionState(
            1, SortedTree.empty(ByteString.unsignedLexicographicalComparator()), List.of(), null, null, 0);

    RevisionState next(SortedTree<ByteString, KeyValue> newKeys, List<Event> changes) {
        var newJump =
                jump != null && jump.jump != null && revision - jump.revision == jump.revision - jump.jump.revision
                        ? jump.jump
                        : this;
        long mixed = fingerprint;
        for (var event : changes) {
            mixed = mix(mixed, event);
        }
        return new RevisionState(revision + 1, newKeys, List.copyOf(changes), this, newJump, mixed);
    }

    private static long mix(long fingerprint, Event event) {
        var kv = event.getKv();
        long mixed = fingerprint * 0x9E3779B97F4A7C15L + event.getTypeValue() + 1;
        mixed = (mixed ^ kv.getKey().hashCode()) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ kv.getValue().hashCode() ^ mixed >>> 29) * 0x94D049BB133111EBL;
        return (mixed ^ kv.getLease() ^ mixed >>> 32) * 0xD6E8FEB86659FD93L + kv.getModRevision();
    }

    /// Returns the state at a revision between the first and this one.
    RevisionState atRevision(long target) {
        var revisionState = this;
        while (revisionState.revision > target) {
            var predecessor = revisionState.previous;
            if (predecessor == null) {
                throw new IllegalArgumentException("there is no revision " + target);
            }
            revisionState = revisionState.jump != null && revisionState.jump.revision >= target
                    ? revisionState.jump
                    : predecessor;
        }
        return revisionState;
    }
}

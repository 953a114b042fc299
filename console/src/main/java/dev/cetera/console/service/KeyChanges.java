package dev.cetera.console.service;

import dev.cetera.client.Compare;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException.Reason;

/// Changes keys by compare-and-swap, so that nothing is overwritten or deleted that the user has not seen. Thread-safe.
public final class KeyChanges {
    private final KV kv;

    /// A change that was applied.
    public record Applied(long revision, long keys) {}

    public KeyChanges(KV kv) {
        this.kv = kv;
    }

    /// Replaces the value of `modRevision` and keeps the key's lease, or creates the key if `modRevision` is 0.
    public Applied put(Key key, Value value, long modRevision) {
        var option = modRevision == 0 ? PutOption.DEFAULTS : PutOption.DEFAULTS.keepingLease();
        return commit(Compare.modRevision(key).equalTo(modRevision), Op.put(key, value, option));
    }

    /// Deletes a key that was last changed at `modRevision`.
    public Applied delete(Key key, long modRevision) {
        return commit(Compare.modRevision(key).equalTo(modRevision), Op.delete(key));
    }

    /// Deletes the keys of a prefix, unless one was created or changed after they were counted at `revision`.
    public Applied deletePrefix(Key prefix, long revision) {
        if (prefix.isEmpty()) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the prefix must not be empty");
        }
        var keys = KeyRange.prefix(prefix);
        return commit(Compare.modRevision(keys).lessThan(revision + 1), Op.delete(keys));
    }

    /// Discards the history before `revision`.
    public Applied compact(long revision) {
        if (revision < 1) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the revision must be at least 1");
        }
        return new Applied(kv.compact(revision).header().revision(), 0);
    }

    private Applied commit(Compare unchanged, Op change) {
        var response = kv.commit(Txn.when(unchanged).then(change));
        if (!response.succeeded()) {
            throw new ConsoleException(Reason.CONFLICT, "another client changed the data; nothing was written");
        }
        long keys = response.responses().getFirst() instanceof DeleteResponse deletion ? deletion.deleted() : 1;
        return new Applied(response.header().revision(), keys);
    }
}

package dev.cetera.console.service;

import dev.cetera.client.Compare;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Lease;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;

/// Changes keys by compare-and-swap, so that nothing is overwritten or deleted that the user has not seen. Thread-safe.
public final class KeyChanges {
    /// The largest TTL that etcd grants.
    private static final long MAX_TTL_SECONDS = 9_000_000_000L;

    private final KV kv;
    private final Lease leases;

    /// A change that was applied.
    public record Applied(long revision, long keys) {}

    public KeyChanges(KV kv, Lease leases) {
        this.kv = kv;
        this.leases = leases;
    }

    /// Replaces the value if the key is still at `modRevision`, and keeps its lease. Creates the key if
    /// `modRevision` is 0.
    public Applied put(Key key, Value value, long modRevision) {
        return put(key, value, modRevision, keepingLease(modRevision));
    }

    private Applied put(Key key, Value value, long modRevision, PutOption option) {
        return commit(Compare.modRevision(key).equalTo(modRevision), Op.put(key, value, option));
    }

    /// Returns the option that keeps a key's lease. etcd refuses that for a new key, whose `modRevision` is 0.
    static PutOption keepingLease(long modRevision) {
        return modRevision == 0 ? PutOption.DEFAULTS : PutOption.DEFAULTS.keepingLease();
    }

    /// Creates a key with a lease of its own. The lease is revoked if the key is certainly not created.
    public Applied createWithTtl(Key key, Value value, long ttlSeconds) {
        if (ttlSeconds < 1 || ttlSeconds > MAX_TTL_SECONDS) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the TTL must be from 1 to " + MAX_TTL_SECONDS + " seconds");
        }
        long lease = leases.grant(Duration.ofSeconds(ttlSeconds)).id();
        try {
            return put(key, value, 0, PutOption.DEFAULTS.withLease(lease));
        } catch (ConsoleException | EtcdException e) {
            if (ConsoleException.problem(e).reason() != Reason.UNAVAILABLE) {
                try {
                    var _ = leases.revoke(lease);
                } catch (EtcdException revokeFailure) {
                    e.addSuppressed(revokeFailure);
                }
            }
            throw e;
        }
    }

    /// Writes the value that a key had at `revision`, if the key is still at `modRevision` (0 if it is deleted). The
    /// value does not pass through the page. A deleted key is attached to its former lease if that still exists.
    public Applied restore(Key key, long revision, long modRevision) {
        if (revision < 1) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the revision must be at least 1");
        }
        var oldKeyValue = kv.get(KeyRange.of(key), GetOption.DEFAULTS.withRevision(revision))
                .first()
                .orElseThrow(
                        () -> new ConsoleException(Reason.NOT_FOUND, "the key did not exist at revision " + revision));
        if (modRevision == 0
                && oldKeyValue.lease() != 0
                && !leases.timeToLive(oldKeyValue.lease()).expired()) {
            return put(key, oldKeyValue.value(), 0, PutOption.DEFAULTS.withLease(oldKeyValue.lease()));
        }
        return put(key, oldKeyValue.value(), modRevision);
    }

    /// Deletes a key if it is still at `modRevision`.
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

    private Applied commit(Compare guard, Op change) {
        var response = kv.commit(Txn.when(guard).then(change));
        if (!response.succeeded()) {
            throw new ConsoleException(Reason.CONFLICT, "another client changed the data; nothing was written");
        }
        long keys = response.responses().getFirst() instanceof DeleteResponse deletion ? deletion.deleted() : 1;
        return new Applied(response.header().revision(), keys);
    }
}

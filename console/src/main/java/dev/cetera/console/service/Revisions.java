package dev.cetera.console.service;

import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.console.service.ConsoleException.Reason;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/// Finds the start of the store's history, and the revision at which a key was deleted. Thread-safe.
///
/// etcd has no request for either. A watch from the oldest revision would make the member load its whole history, so
/// this class reads a single key at many revisions instead.
public final class Revisions {
    private static final int DEFAULT_PROBE_DENSITY = 1000;

    private final KV kv;
    private final int probeDensity;

    /// The revisions that can be read.
    public record Span(long oldest, long current) {}

    /// The result of a search for a deletion.
    ///
    /// @param revision the revision that deleted the key; null if none was found or the key exists
    public record Deletion(@Nullable Long revision) {}

    public Revisions(KV kv) {
        this(kv, DEFAULT_PROBE_DENSITY);
    }

    /// Creates the service.
    ///
    /// @param probeDensity the distance between two probes is their age in revisions divided by this, and at least
    ///     1
    public Revisions(KV kv, int probeDensity) {
        this.kv = kv;
        this.probeDensity = probeDensity;
    }

    /// Returns the revisions that can be read.
    public Span span() {
        var key = KeyRange.all().key();
        return span(key, kv.get(probe(key, 0)).header().revision());
    }

    private Span span(Key key, long current) {
        long compacted = 0;
        long readable = current;
        for (long next = 1; readable - compacted > 1; next = (compacted + readable) >>> 1) {
            if (isCompacted(key, next)) {
                compacted = next;
            } else {
                readable = next;
            }
        }
        return new Span(readable, current);
    }

    private boolean isCompacted(Key key, long revision) {
        try {
            var _ = kv.get(probe(key, revision));
            return false;
        } catch (EtcdException e) {
            if (ConsoleException.reason(e) != Reason.COMPACTED) {
                throw e;
            }
            return true;
        }
    }

    /// Finds the latest deletion of a key. It can miss a key that existed for fewer revisions than lie between
    /// two probes.
    public Deletion deletion(Key key) {
        var current = kv.get(probe(key, 0));
        if (current.first().isPresent()) {
            return new Deletion(null);
        }
        var span = span(key, current.header().revision());
        return new Deletion(findDeletion(key, span.oldest(), span.current()));
    }

    /// Probes backward from `absentRevision` to `oldest`, and then again between the first hit and the miss before
    /// it.
    private @Nullable Long findDeletion(Key key, long oldest, long absentRevision) {
        long lastMiss = absentRevision;
        while (lastMiss > oldest) {
            var revisions = new ArrayList<Long>();
            for (long revision = lastMiss; revision > oldest && revisions.size() < BatchReader.BATCH_OPS; ) {
                revision = Math.max(oldest, revision - Math.max(1, (absentRevision - revision) / probeDensity));
                revisions.add(revision);
            }
            var responses = new ArrayList<GetResponse>();
            BatchReader.read(
                    kv, revisions.stream().map(revision -> probe(key, revision)).toList(), responses::add);
            for (int i = 0; i < revisions.size(); i++) {
                long revision = revisions.get(i);
                if (responses.get(i).first().isPresent()) {
                    return revision + 1 == lastMiss ? Long.valueOf(lastMiss) : findDeletion(key, revision, lastMiss);
                }
                lastMiss = revision;
            }
        }
        return null;
    }

    private static Op.Get probe(Key key, long revision) {
        return Op.get(
                KeyRange.of(key), GetOption.DEFAULTS.withRevision(revision).withKeysOnly());
    }
}

package dev.cetera.client.mirror;

import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Header;
import dev.cetera.client.HistoryChangedException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.RefusedException;
import dev.cetera.client.WatchIterator;
import dev.cetera.client.WatchOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Replicates a key range: call [#base], then [#changes]. Together they deliver everything, without gaps or duplicates.
public final class Mirror {
    private static final int PAGE_SIZE = 1000;

    private final Client client;
    private final KeyRange keys;
    private final long revision;

    /// The cluster that has served the earlier reads; 0 before the first.
    private final AtomicLong clusterId = new AtomicLong();

    private Mirror(Client client, KeyRange keys, long revision) {
        this.client = client;
        this.keys = keys;
        this.revision = revision;
    }

    /// Creates a mirror at the current revision.
    public static Mirror of(Client client, KeyRange keys) {
        // Reads the range's first key, which needs no permission beyond the range.
        var response = client.kv().get(KeyRange.of(keys.key()), GetOption.DEFAULTS.withCountOnly());
        var mirror = at(client, keys, response.header().revision());
        mirror.requireSameCluster(response.header());
        return mirror;
    }

    /// Creates a mirror at `revision`, for example to resume where an earlier mirror stopped.
    public static Mirror at(Client client, KeyRange keys, long revision) {
        return new Mirror(client, keys, revision);
    }

    /// Returns the revision of the base listing.
    public long revision() {
        return revision;
    }

    /// Passes all keys at the mirror's revision to the consumer, in key order and one page at a time.
    public void base(Consumer<GetResponse> pageConsumer) {
        var remainingKeys = keys;
        while (true) {
            var page = client.kv()
                    .get(
                            remainingKeys,
                            GetOption.DEFAULTS.withRevision(revision).withLimit(PAGE_SIZE));
            requireSameCluster(page.header());
            pageConsumer.accept(page);
            if (!page.more() || page.kvs().isEmpty()) {
                return;
            }
            var lastKey = page.kvs().get(page.kvs().size() - 1).key();
            remainingKeys = KeyRange.between(lastKey.next(), keys.end());
        }
    }

    /// Watches all changes after the mirror's revision. Fails over to another member when one fails or is partitioned
    /// from the cluster.
    public WatchIterator changes() {
        var option = WatchOption.DEFAULTS.withStartRevision(revision + 1).requiringLeader();
        if (clusterId.get() != 0) {
            requireSameHistory();
        }
        return client.watch().open(keys, option);
    }

    private void requireSameHistory() {
        Header header;
        try {
            header = client.kv()
                    .get(KeyRange.of(keys.key()), GetOption.DEFAULTS.withCountOnly())
                    .header();
        } catch (RefusedException e) {
            return; // the watch reports the error, or outlasts it
        }
        requireSameCluster(header);
        if (header.revision() < revision) {
            throw HistoryChangedException.ofLowerRevision(header);
        }
    }

    private void requireSameCluster(Header header) {
        if (!clusterId.compareAndSet(0, header.clusterId()) && clusterId.get() != header.clusterId()) {
            throw HistoryChangedException.ofOtherCluster(header);
        }
    }
}

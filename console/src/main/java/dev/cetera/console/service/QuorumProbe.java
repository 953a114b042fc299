package dev.cetera.console.service;

import dev.cetera.client.GetOption;
import dev.cetera.client.KV;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Checks with linearizable reads that the cluster still has a quorum. A watch cannot show that, because it stays open
/// and silent without one. Confined to one thread.
final class QuorumProbe {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /// The longest read that counts as a quorum. It outlasts an ordinary election.
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);

    private final KV kv;
    private final KeyRange key;
    private CompletableFuture<Boolean> read = CompletableFuture.completedFuture(true);
    private long startNanos = System.nanoTime();
    private boolean hasQuorum = true;

    /// Creates a probe for a cluster that has just served a read.
    ///
    /// @param readable a range that the user may read
    QuorumProbe(KV kv, KeyRange readable) {
        this.kv = kv.within(MAX_WAIT);
        this.key = KeyRange.of(readable.key());
    }

    /// Returns the latest result, and starts the next read if it is due. Does not block.
    boolean poll() {
        if (!read.isDone()) {
            return hasQuorum;
        }
        hasQuorum = read.join();
        if (System.nanoTime() - startNanos >= INTERVAL.toNanos()) {
            startNanos = System.nanoTime();
            read = kv.async()
                    .get(Op.get(key, GetOption.DEFAULTS.withCountOnly()))
                    .handle((_, failure) ->
                            failure == null || Members.problem(failure).reason() != Reason.UNAVAILABLE);
        }
        return hasQuorum;
    }
}

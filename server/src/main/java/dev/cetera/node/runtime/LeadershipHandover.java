package dev.cetera.node.runtime;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import java.util.Comparator;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Transfers leadership before a leader stops, so that the cluster need not wait for an election timeout.
///
/// Confined to the thread that stops the member.
public final class LeadershipHandover {
    private static final Log LOG = Log.of("etcdserver");

    private final Engine engine;
    private final RaftTransport transport;
    private final TimeSource time;
    private final long timeoutNanos;

    /// Whether it has run: then it has been said why there is nothing to hand on.
    private boolean again;

    /// Who was to take over the last time, 0 for nobody.
    private long tried;

    /// @param timeoutNanos how long the transfer may take
    public LeadershipHandover(Engine engine, RaftTransport transport, TimeSource time, long timeoutNanos) {
        this.engine = engine;
        this.transport = transport;
        this.time = time;
        this.timeoutNanos = timeoutNanos;
    }

    /// Blocks until another member leads, or that has taken too long. To be run again where leadership may have
    /// come back.
    public void run() throws InterruptedException {
        if (engine.status().role() != Role.LEADER) {
            skipped("stopping non-leader member");
        } else if (engine.membership().members().stream()
                        .filter(member -> !member.learner())
                        .count()
                <= 1) {
            skipped("single member cluster");
        } else {
            var successor = longestConnected();
            if (successor.isPresent()) {
                transfer(successor.getAsLong());
            } else {
                failed(Refusal.UNHEALTHY.text());
            }
        }
        again = true;
    }

    private void skipped(String why) {
        if (!again) {
            LOG.info("skipped leadership transfer for " + why);
        }
    }

    /// Of the voters, the one that could be reached for the longest time is the one to trust, unless it has just
    /// failed to take over.
    private OptionalLong longestConnected() {
        long now = time.nanos();
        return engine.membership().members().stream()
                .filter(member -> !member.learner() && member.id() != engine.memberId())
                .mapToLong(Member::id)
                .filter(id -> transport.activeSince(id).isPresent())
                .boxed()
                .max(Comparator.<Long>comparingInt(id -> id == tried ? 0 : 1)
                        .thenComparingLong(id -> now - transport.activeSince(id).orElse(now)))
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty());
    }

    private void transfer(long successor) throws InterruptedException {
        tried = successor;
        // Why it failed; empty when it did not.
        var failure = new CompletableFuture<String>();
        engine.transferLeader(successor, new Callback<>() {
            @Override
            public void done(Long leader) {
                failure.complete("");
            }

            @Override
            public void refused(Refusal why) {
                failure.complete(why.text());
            }
        });
        try {
            var why = failure.get(timeoutNanos, TimeUnit.NANOSECONDS);
            if (!why.isEmpty()) {
                failed(why);
            }
        } catch (TimeoutException _) {
            failed(Refusal.TIMED_OUT_TRANSFER.text());
        } catch (ExecutionException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void failed(String why) {
        LOG.warning(MemberId.text(engine.memberId()) + " failed to transfer leadership (" + why + ")");
    }
}

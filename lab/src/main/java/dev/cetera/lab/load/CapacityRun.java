package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// One load of [Capacity] on a new cluster. As in a container, a member is killed when its unreclaimable memory exceeds
/// the bound. Confined to one thread, except for [#incrementSize] and the sampling of memory.
final class CapacityRun {
    private static final long SAMPLE_MILLIS = 10;
    private static final int CONNECTIONS = 10;
    private static final int FILL_WRITERS = 4;

    /// @param size for a load that grows, the size that was reached; otherwise the size that was tried
    /// @param failure why the load was not served, or null
    /// @param peakBytes the most unreclaimable memory of any member
    record Outcome(
            int size,
            @Nullable String failure,
            long peakBytes,
            double seconds,
            @Nullable Deletion deletion) {
        boolean isServed() {
            return failure == null;
        }

        String result() {
            return failure == null ? "served" : "NOT SERVED: " + failure;
        }
    }

    /// What clients saw while a load's keys were deleted.
    record Deletion(double seconds, double longestReadMillis, boolean termChanged) {}

    private final Cluster cluster;
    private final Member member;
    private final Connections connections;
    private final CapacityOptions options;
    private final AtomicLong peakBytes = new AtomicLong();
    private final AtomicInteger reachedSize = new AtomicInteger();
    private @Nullable Deletion deletion;

    private CapacityRun(Cluster cluster, Member member, Connections connections, CapacityOptions options) {
        this.cluster = cluster;
        this.member = member;
        this.connections = connections;
        this.options = options;
    }

    /// Starts the members of `cluster` and runs the load on their leader.
    static Outcome measure(Cluster cluster, Program program, CapacityOptions options, CapacityRow row, int size)
            throws IOException, InterruptedException {
        var leader = cluster.start(Collections.nCopies(options.members, options.withMemory(program)))
                .leader();
        try (var connections = new Connections(List.of(leader.endpoint()), CONNECTIONS)) {
            return new CapacityRun(cluster, leader, connections, options).measure(row, size);
        }
    }

    private Outcome measure(CapacityRow row, int size) throws InterruptedException {
        var pids = cluster.members().stream().map(Member::pid).toList();
        long start = System.nanoTime();
        String failure = null;
        try (var sampler = Executors.newSingleThreadScheduledExecutor()) {
            var _ = sampler.scheduleWithFixedDelay(
                    () -> pids.forEach(this::sample), 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
            row.run(this, size);
        } catch (IOException | RuntimeException e) {
            failure = String.valueOf(e instanceof CompletionException ? e.getCause() : e);
        }
        pids.forEach(this::sample);
        if (peakBytes.get() > options.boundBytes()) {
            failure = "out of memory";
        } else if (cluster.running().size() < pids.size()) {
            failure = "a member exited";
            cluster.members().stream().filter(candidate -> !candidate.isAlive()).forEach(CapacityRun::printLog);
        }
        double seconds = (System.nanoTime() - start) / 1e9;
        return new Outcome(row.isIncremental() ? reachedSize.get() : size, failure, peakBytes.get(), seconds, deletion);
    }

    /// The log is about to be deleted with the data.
    private static void printLog(Member exitedMember) {
        System.err.println("  the log of " + exitedMember.name() + " ends:\n" + exitedMember.logTail());
    }

    private void sample(long pid) {
        try {
            if (peakBytes.accumulateAndGet(ProcessFigures.unreclaimableBytes(pid), Math::max) > options.boundBytes()) {
                ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
            }
        } catch (IOException _) {
            // The member has ended, which the outcome reports.
        }
    }

    // For the loads

    CapacityOptions options() {
        return options;
    }

    String endpoint() {
        return member.endpoint();
    }

    ManagedChannel channel(int client) {
        return connections.channel(client);
    }

    long term() {
        return cluster.status(member).getRaftTerm();
    }

    /// Returns a key of 32 bytes. Keys sort as their indexes do.
    static ByteString key(int index) {
        return ByteString.copyFromUtf8(String.format(Locale.ROOT, "/capacity/objects/%014d", index));
    }

    void fill(int keys, IntFunction<PutRequest> put) {
        new Fill(put, keys, channel(0)).run(FILL_WRITERS, _ -> {});
    }

    /// Counts one more unit of a load that grows.
    void incrementSize() {
        reachedSize.incrementAndGet();
    }

    void recordDeletion(Deletion measured) {
        deletion = measured;
    }
}

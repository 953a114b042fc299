package dev.cetera.lab.workload;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Random;

/// The operation mix and size of a workload. Immutable.
///
/// @param clients the number of clients that make sequential calls, at least 1
/// @param watchers the number of client watches; if positive, one more watch covers all changes
/// @param watchStreams the number of streams over which the watches are spread
/// @param keys the number of keys that all clients share
/// @param counters the number of keys that are only incremented, by compare-and-swap
/// @param leases the number of known leases that a client chooses from
/// @param pause the delay between a response and the next call
/// @param timeout the timeout of a call
/// @param maxValueBytes the maximum value size in bytes; most values are far smaller
/// @param minTtl the minimum TTL of a granted lease, in seconds
/// @param maxTtl the maximum TTL, in seconds
/// @param weights the relative weight of each operation kind; an absent kind has weight 0
/// @param progress the guarantee that the response to a watch progress request gives
/// @param historicalReads whether transactions that may write also read past revisions
/// @param users the number of users whose permissions keep changing while authentication is toggled; 0 to run without
///     authentication
public record Profile(
        int clients,
        int watchers,
        int watchStreams,
        int keys,
        int counters,
        int leases,
        DurationRange pause,
        DurationRange timeout,
        int maxValueBytes,
        int minTtl,
        int maxTtl,
        Map<OperationKind, Integer> weights,
        Progress progress,
        HistoricalReads historicalReads,
        int users) {
    /// The guarantee given by the response to a watch progress request.
    public enum Progress {
        /// All watches on the stream have received every event up to the response's revision and may resume
        /// from it. Holds for Cetera, and for etcd since 3.4.25.
        BOOKMARK,
        /// The response reports only the member's revision. It is not recorded in the history, and watches do
        /// not resume from it.
        INFORMATIONAL
    }

    /// Whether transactions that may write also read past revisions.
    public enum HistoricalReads {
        ALLOWED,
        /// Avoids two known etcd bugs. If such a transaction reads a compacted or future revision, only the
        /// member that received it rejects it; the others skip the reads, apply the writes and diverge. Also, a
        /// transaction with only compares is served from possibly stale local state.
        AVOIDED
    }

    /// A timeout longer than any wait for calls to complete.
    private static final DurationRange NO_TIMEOUT = DurationRange.ofMillis(3_600_000, 3_600_000);

    public Profile {
        // Use an EnumMap, because the iteration order of other maps varies between processes.
        var ordered = new EnumMap<OperationKind, Integer>(OperationKind.class);
        ordered.putAll(weights);
        weights = Collections.unmodifiableMap(ordered);
        if (clients < 1 || watchers < 0 || keys < 1 || counters < 1 || leases < 1 || minTtl < 1 || users < 0) {
            throw new IllegalArgumentException("a count or the minimum TTL is out of range");
        }
        if (watchers > 0 && watchStreams < 1) {
            throw new IllegalArgumentException(watchers + " watches and no stream");
        }
        if (weights.values().stream().allMatch(weight -> weight == 0)) {
            throw new IllegalArgumentException("all operation weights are 0");
        }
        if (maxTtl < minTtl) {
            throw new IllegalArgumentException("invalid TTL range: " + minTtl + " to " + maxTtl);
        }
    }

    /// Creates a profile whose transactions read past revisions and that has no users.
    public Profile(
            int clients,
            int watchers,
            int watchStreams,
            int keys,
            int counters,
            int leases,
            DurationRange pause,
            DurationRange timeout,
            int maxValueBytes,
            int minTtl,
            int maxTtl,
            Map<OperationKind, Integer> weights,
            Progress progress) {
        this(
                clients,
                watchers,
                watchStreams,
                keys,
                counters,
                leases,
                pause,
                timeout,
                maxValueBytes,
                minTtl,
                maxTtl,
                weights,
                progress,
                HistoricalReads.ALLOWED,
                0);
    }

    /// Returns a randomized mix of all key and lease operations, without administrative ones.
    public static Profile randomMix(Random random) {
        var weights = new EnumMap<OperationKind, Integer>(OperationKind.class);
        weights.put(OperationKind.PUT, 24);
        weights.put(OperationKind.DELETE, 6);
        weights.put(OperationKind.TXN, 20);
        weights.put(OperationKind.COUNT, 6);
        weights.put(OperationKind.RANGE, 24);
        weights.put(OperationKind.COMPACT, random.nextInt(4));
        weights.put(OperationKind.GRANT, 6);
        weights.put(OperationKind.KEEP_ALIVE, 3);
        weights.put(OperationKind.TIME_TO_LIVE, 2);
        weights.put(OperationKind.LEASES, 1);
        weights.put(OperationKind.REVOKE, 2);
        return new Profile(
                2 + random.nextInt(5),
                2 + random.nextInt(6),
                1 + random.nextInt(3),
                // Either about a dozen keys, so that clients contend, or enough for a three-level index.
                random.nextInt(8) < 7 ? 4 + random.nextInt(9) : 60 + random.nextInt(30),
                2,
                4,
                DurationRange.ofMillis(1, 50 + random.nextInt(450)),
                DurationRange.ofMillis(100, 9_000),
                random.nextInt(5) == 0 ? 20_000 : 500,
                1,
                8,
                weights,
                Progress.BOOKMARK);
    }

    /// Returns a random operation kind, weighted by its share.
    OperationKind randomKind(Random random) {
        int remaining = random.nextInt(
                weights.values().stream().mapToInt(Integer::intValue).sum());
        for (var weight : weights.entrySet()) {
            remaining -= weight.getValue();
            if (remaining < 0) {
                return weight.getKey();
            }
        }
        throw new IllegalStateException("the shares have changed: " + weights);
    }

    /// Returns a copy that adds a small share of administrative operations.
    public Profile withAdminOperations() {
        return with(OperationKind.STATUS, 1)
                .with(OperationKind.HASH_KV, 1)
                .with(OperationKind.ALARM, 1)
                .with(OperationKind.DEFRAGMENT, 1)
                .with(OperationKind.SNAPSHOT, 1)
                .with(OperationKind.MEMBERS, 1)
                .with(OperationKind.MOVE_LEADER, 1);
    }

    /// Returns a copy with a different share for one kind; 0 disables it.
    public Profile with(OperationKind kind, int weight) {
        var newWeights = new EnumMap<OperationKind, Integer>(OperationKind.class);
        newWeights.putAll(weights);
        newWeights.put(kind, weight);
        return with(timeout, newWeights, progress, historicalReads, users);
    }

    /// Returns a copy with a different progress guarantee.
    public Profile with(Progress guarantee) {
        return with(timeout, weights, guarantee, historicalReads, users);
    }

    /// Returns a copy without leadership transfers, defragmentation or call timeouts.
    Profile withoutDisruptions() {
        var undisrupted = with(OperationKind.MOVE_LEADER, 0).with(OperationKind.DEFRAGMENT, 0);
        return with(NO_TIMEOUT, undisrupted.weights, progress, historicalReads, users);
    }

    /// Returns a copy that avoids the known bugs of etcd 3.3 and Debian's etcd 3.4.
    public Profile forEtcd() {
        return with(timeout, weights, Progress.INFORMATIONAL, HistoricalReads.AVOIDED, users);
    }

    /// Returns a copy with the given number of users whose permissions change.
    public Profile withUsers(int userCount) {
        return with(timeout, weights, progress, historicalReads, userCount);
    }

    private Profile with(
            DurationRange newTimeout,
            Map<OperationKind, Integer> newWeights,
            Progress newProgress,
            HistoricalReads newPastReads,
            int newUsers) {
        return new Profile(
                clients,
                watchers,
                watchStreams,
                keys,
                counters,
                leases,
                pause,
                newTimeout,
                maxValueBytes,
                minTtl,
                maxTtl,
                newWeights,
                newProgress,
                newPastReads,
                newUsers);
    }
}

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
/// @param patience the timeout of a call
/// @param largestValue the maximum value size in bytes; most values are far smaller
/// @param leastTtl the minimum TTL of a granted lease, in seconds
/// @param mostTtl the maximum TTL, in seconds
/// @param shares the relative weight of each operation kind; an absent kind has weight 0
/// @param progress the guarantee that the response to a watch progress request gives
/// @param pastInTxns whether transactions that may write also read past revisions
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
        DurationRange patience,
        int largestValue,
        int leastTtl,
        int mostTtl,
        Map<OperationKind, Integer> shares,
        Progress progress,
        PastInTxns pastInTxns,
        int users) {
    /// The guarantee given by the response to a watch progress request.
    public enum Progress {
        /// All watches on the stream have received every event up to the response's revision and may resume
        /// from it. Holds for Cetera, and for etcd since 3.4.25.
        BOOKMARK,
        /// The response reports only the member's revision. It is not recorded in the history, and watches do
        /// not resume from it.
        RUMOUR
    }

    /// Whether transactions that may write also read past revisions.
    public enum PastInTxns {
        READ,
        /// Avoids two known etcd bugs. If such a transaction reads a compacted or future revision, only the
        /// member that received it rejects it; the others skip the reads, apply the writes and diverge. Also, a
        /// transaction with only compares is served from possibly stale local state.
        LEFT_ALONE
    }

    /// A timeout longer than any wait for calls to complete.
    private static final DurationRange NO_END = DurationRange.ofMillis(3_600_000, 3_600_000);

    public Profile {
        // Use an EnumMap, because the iteration order of other maps varies between processes.
        var ordered = new EnumMap<OperationKind, Integer>(OperationKind.class);
        ordered.putAll(shares);
        shares = Collections.unmodifiableMap(ordered);
        if (clients < 1 || watchers < 0 || keys < 1 || counters < 1 || leases < 1 || leastTtl < 1 || users < 0) {
            throw new IllegalArgumentException("a count or the minimum TTL is out of range");
        }
        if (watchers > 0 && watchStreams < 1) {
            throw new IllegalArgumentException(watchers + " watches and no stream");
        }
        if (shares.values().stream().allMatch(share -> share == 0)) {
            throw new IllegalArgumentException("all operation weights are 0");
        }
        if (mostTtl < leastTtl) {
            throw new IllegalArgumentException("invalid TTL range: " + leastTtl + " to " + mostTtl);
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
            DurationRange patience,
            int largestValue,
            int leastTtl,
            int mostTtl,
            Map<OperationKind, Integer> shares,
            Progress progress) {
        this(
                clients,
                watchers,
                watchStreams,
                keys,
                counters,
                leases,
                pause,
                patience,
                largestValue,
                leastTtl,
                mostTtl,
                shares,
                progress,
                PastInTxns.READ,
                0);
    }

    /// Returns a randomized mix of all key and lease operations, without administrative ones.
    public static Profile usual(Random random) {
        var shares = new EnumMap<OperationKind, Integer>(OperationKind.class);
        shares.put(OperationKind.PUT, 24);
        shares.put(OperationKind.DELETE, 6);
        shares.put(OperationKind.TXN, 20);
        shares.put(OperationKind.COUNT, 6);
        shares.put(OperationKind.RANGE, 24);
        shares.put(OperationKind.COMPACT, random.nextInt(4));
        shares.put(OperationKind.GRANT, 6);
        shares.put(OperationKind.KEEP_ALIVE, 3);
        shares.put(OperationKind.TIME_TO_LIVE, 2);
        shares.put(OperationKind.LEASES, 1);
        shares.put(OperationKind.REVOKE, 2);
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
                shares,
                Progress.BOOKMARK);
    }

    /// Returns a random operation kind, weighted by its share.
    OperationKind any(Random random) {
        int place = random.nextInt(
                shares.values().stream().mapToInt(Integer::intValue).sum());
        for (var share : shares.entrySet()) {
            place -= share.getValue();
            if (place < 0) {
                return share.getKey();
            }
        }
        throw new IllegalStateException("the shares have changed: " + shares);
    }

    /// Returns a copy that adds a small share of administrative operations.
    public Profile withOperators() {
        return with(OperationKind.STATUS, 1)
                .with(OperationKind.HASH_KV, 1)
                .with(OperationKind.ALARM, 1)
                .with(OperationKind.DEFRAGMENT, 1)
                .with(OperationKind.SNAPSHOT, 1)
                .with(OperationKind.MEMBERS, 1)
                .with(OperationKind.MOVE_LEADER, 1);
    }

    /// Returns a copy with a different share for one kind; 0 disables it.
    public Profile with(OperationKind kind, int share) {
        var changed = new EnumMap<OperationKind, Integer>(OperationKind.class);
        changed.putAll(shares);
        changed.put(kind, share);
        return with(patience, changed, progress, pastInTxns, users);
    }

    /// Returns a copy with a different progress guarantee.
    public Profile with(Progress worth) {
        return with(patience, shares, worth, pastInTxns, users);
    }

    /// Returns a copy without leadership transfers, defragmentation or call timeouts.
    Profile withoutDisruptions() {
        var still = with(OperationKind.MOVE_LEADER, 0).with(OperationKind.DEFRAGMENT, 0);
        return with(NO_END, still.shares, progress, pastInTxns, users);
    }

    /// Returns a copy that avoids the known bugs of etcd 3.3 and Debian's etcd 3.4.
    public Profile forEtcd() {
        return with(patience, shares, Progress.RUMOUR, PastInTxns.LEFT_ALONE, users);
    }

    /// Returns a copy with the given number of users whose permissions change.
    public Profile withUsers(int some) {
        return with(patience, shares, progress, pastInTxns, some);
    }

    private Profile with(
            DurationRange otherPatience,
            Map<OperationKind, Integer> otherShares,
            Progress otherProgress,
            PastInTxns otherPast,
            int otherUsers) {
        return new Profile(
                clients,
                watchers,
                watchStreams,
                keys,
                counters,
                leases,
                pause,
                otherPatience,
                largestValue,
                leastTtl,
                mostTtl,
                otherShares,
                otherProgress,
                otherPast,
                otherUsers);
    }
}

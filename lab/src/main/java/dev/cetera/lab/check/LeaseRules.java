package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.lease.TimeToLive;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks etcd's lease guarantees:
///
/// - A lease does not expire before its TTL has elapsed since the last acknowledged renewal was sent.
/// - A lease expires soon after its latest possible deadline; [TimeTolerance] sets the bound.
/// - Once a lease is reported missing, no later renewal succeeds.
/// - KeepAlive and TimeToLive report the granted TTL. An ended lease has no TTL and no keys. The reported keys match
///   one revision or a state between it and the next. Only requested leases are listed.
/// - While no member lags, the remaining TTL is not too low and no live lease is missing from a list.
///
/// [StrictSerializability] checks that a lease's keys are deleted with it, in one revision.
public final class LeaseRules {
    static final String NAME = "LeaseRules";

    private static final long SECOND = 1_000_000_000;

    private final History history;
    private final Linearization linearization;
    private final TimeTolerance timeTolerance;
    private final TreeMap<Long, LeaseLifecycle> leases = new TreeMap<>();
    private boolean hasUnknownIds;

    private LeaseRules(History history, Linearization linearization, TimeTolerance timeTolerance) {
        this.history = history;
        this.linearization = linearization;
        this.timeTolerance = timeTolerance;
    }

    /// A lease violation that holds unless the linearization is wrong in assuming that a certain revision ended the
    /// lease.
    record TentativeViolation(LeaseExpiry expiry, Violation violation) {}

    /// Checks all lease observations of a history for consistency.
    ///
    /// @param linearization a decided linearization of the same history
    /// @return a violation that depends on the linearization, or null if all guarantees hold
    /// @throws Violation if a lease guarantee is violated regardless of the linearization
    static @Nullable TentativeViolation check(
            History history, Linearization linearization, TimeTolerance timeTolerance) {
        return new LeaseRules(history, linearization, timeTolerance).check();
    }

    private @Nullable TentativeViolation check() {
        history.operations().forEach(this::recordOperation);
        for (var revisionRecord : linearization.records()) {
            if (revisionRecord.lease() != 0) {
                lifecycle(revisionRecord.lease()).recordEnd(revisionRecord);
            }
        }
        if (history.isSettled()) {
            recordFinalKeys();
        }
        for (var lifecycle : leases.values()) {
            var failure = lifecycle.findViolation(timeTolerance);
            if (failure != null) {
                var violation = violation("lease " + Long.toHexString(lifecycle.id()) + ": " + failure.text());
                if (failure.endRevision() == 0) {
                    throw violation;
                }
                return new TentativeViolation(new LeaseExpiry(lifecycle.id(), failure.endRevision()), violation);
            }
        }
        history.operations().forEach(this::checkResponse);
        return null;
    }

    private Violation violation(String message) {
        return new Violation(NAME, message, history);
    }

    private LeaseLifecycle lifecycle(long id) {
        return leases.computeIfAbsent(id, LeaseLifecycle::new);
    }

    // Recording observations

    private void recordOperation(Operation operation) {
        switch (operation.outcome()) {
            case Outcome.Succeeded _ -> recordResponse(operation);
            case Outcome.Rejected error -> recordError(operation, error.text());
            case Outcome.Unknown _ -> recordUnknownOutcome(operation);
        }
    }

    private void recordResponse(Operation operation) {
        if (!(operation.outcome() instanceof Outcome.Succeeded(var response))) {
            return;
        }
        switch (response) {
            case LeaseGrantResponse grantResponse ->
                lifecycle(grantResponse.getID()).recordGrant(operation, grantResponse.getTTL());
            case LeaseKeepAliveResponse keepAlive -> {
                if (keepAlive.getTTL() > 0) {
                    lifecycle(keepAlive.getID()).recordRenewal(operation, keepAlive.getTTL());
                } else {
                    lifecycle(keepAlive.getID()).recordMissing(operation);
                }
            }
            case RangeResponse range
            when operation.request() instanceof RangeRequest request
                    && !request.getSerializable()
                    && request.getRevision() <= 0 ->
                range.getKvsList().stream()
                        .map(KeyValue::getLease)
                        .filter(lease -> lease != 0)
                        .distinct()
                        .forEach(lease -> lifecycle(lease).recordAlive(operation));
            default -> {
                switch (operation.request()) {
                    case LeaseRevokeRequest revoke -> {
                        lifecycle(revoke.getID()).recordRevocation(operation);
                        lifecycle(revoke.getID()).recordMissing(operation);
                    }
                    case PutRequest put -> {
                        if (put.getLease() != 0) {
                            lifecycle(put.getLease()).recordAlive(operation);
                        }
                    }
                    default -> {}
                }
            }
        }
    }

    private void recordError(Operation operation, String text) {
        if (text.equals(Refusal.LEASE_NOT_FOUND.text())) {
            switch (operation.request()) {
                case PutRequest put -> lifecycle(put.getLease()).recordMissing(operation);
                case LeaseRevokeRequest revoke -> lifecycle(revoke.getID()).recordMissing(operation);
                default -> {}
            }
        } else if (text.equals(Refusal.LEASE_EXISTS.text()) && operation.request() instanceof LeaseGrantRequest grant) {
            lifecycle(grant.getID()).recordAlive(operation);
        }
    }

    private void recordUnknownOutcome(Operation operation) {
        switch (operation.request()) {
            case LeaseGrantRequest grant -> {
                hasUnknownIds |= grant.getID() == 0;
                lifecycle(grant.getID()).recordUnknownGrant(operation);
            }
            case LeaseRevokeRequest revoke -> lifecycle(revoke.getID()).recordRevocation(operation);
            case LeaseKeepAliveRequest renewal -> lifecycle(renewal.getID()).recordUnknownRenewal(operation);
            default -> {}
        }
    }

    /// Records that a lease is alive at the end if it still has a key whose deletion a watch would have reported.
    private void recordFinalKeys() {
        long endNanos = 0;
        for (var operation : history.operations()) {
            endNanos = Math.max(
                    endNanos, operation.endNanos() == Operation.NEVER ? operation.startNanos() : operation.endNanos());
        }
        for (var kv : linearization.keysAt(linearization.revision())) {
            if (kv.getLease() != 0 && isWatched(kv.getKey())) {
                lifecycle(kv.getLease()).recordAlive(endNanos, Transcript.formatKv(kv) + " still exists at the end");
            }
        }
    }

    private boolean isWatched(ByteString key) {
        return history.watches().stream()
                .flatMap(watch -> watch.streams().stream())
                .anyMatch(watchStream -> watchStream.end() == Watch.End.STILL_OPEN
                        && !watchStream.request().getFiltersList().contains(FilterType.NODELETE)
                        && ExpectedWatchStream.range(watchStream.request()).contains(key));
    }

    // Individual responses

    private void checkResponse(Operation operation) {
        if (!(operation.outcome() instanceof Outcome.Succeeded(var response))) {
            return;
        }
        switch (response) {
            case LeaseKeepAliveResponse keepAlive -> {
                long requestedId = ((LeaseKeepAliveRequest) operation.request()).getID();
                require(keepAlive.getID() == requestedId, operation, "wrong lease ID");
                require(
                        keepAlive.getTTL() <= 0 || lifecycle(requestedId).mayBeGranted(keepAlive.getTTL()),
                        operation,
                        "no grant had that TTL");
            }
            case LeaseTimeToLiveResponse timeToLive ->
                checkTimeToLive(operation, (LeaseTimeToLiveRequest) operation.request(), timeToLive);
            case LeaseLeasesResponse list ->
                checkList(
                        operation,
                        list.getLeasesList().stream().map(LeaseStatus::getID).toList());
            default -> {}
        }
    }

    private void checkList(Operation operation, List<Long> listedIds) {
        for (long id : listedIds) {
            require(
                    hasUnknownIds || lifecycle(id).mayExistBy(operation.endNanos()),
                    operation,
                    "no client requested lease " + Long.toHexString(id));
        }
        for (var lifecycle : leases.values()) {
            require(
                    listedIds.contains(lifecycle.id())
                            || lifecycle.certainlyAliveUntil(operation, timeTolerance) <= operation.endNanos(),
                    operation,
                    "the list omits lease " + Long.toHexString(lifecycle.id()));
        }
    }

    private void require(boolean condition, Operation operation, String message) {
        if (!condition) {
            throw violation(Transcript.formatOperation(operation) + ": " + message);
        }
    }

    private void checkTimeToLive(
            Operation operation, LeaseTimeToLiveRequest request, LeaseTimeToLiveResponse response) {
        require(response.getID() == request.getID(), operation, "wrong lease ID");
        long aliveUntil = lifecycle(request.getID()).certainlyAliveUntil(operation, timeTolerance);
        require(
                aliveUntil <= operation.endNanos()
                        || response.getTTL() >= (aliveUntil - operation.endNanos()) / SECOND - 1,
                operation,
                "the remaining TTL is too low");
        if (response.getGrantedTTL() == 0) {
            require(
                    response.getTTL() == -1 && response.getKeysCount() == 0,
                    operation,
                    "an ended lease must have TTL -1 and no keys");
            return;
        }
        require(lifecycle(request.getID()).mayBeGranted(response.getGrantedTTL()), operation, "no grant had that TTL");
        double maxTtl = response.getGrantedTTL() * (1 + timeTolerance.maxClockDrift())
                + (double) timeTolerance.overdueNanos() / SECOND
                + 1;
        require(
                response.getTTL() <= maxTtl || response.getTTL() == TimeToLive.FOREVER_SECONDS,
                operation,
                "the remaining TTL exceeds the granted TTL");
        if (request.getKeys()) {
            checkKeys(operation, request.getID(), response);
        }
    }

    private void checkKeys(Operation operation, long lease, LeaseTimeToLiveResponse response) {
        var reported = new HashSet<>(response.getKeysList());
        require(reported.size() == response.getKeysCount(), operation, "a key is listed twice");
        long newest = maxRevisionAt(operation.endNanos());
        var after = attachedKeys(lease, newest);
        for (long revision = newest; revision >= 1; revision--) {
            var before = attachedKeys(lease, revision);
            if (isBetween(before, reported, after)) {
                return;
            }
            after = before;
        }
        throw violation(Transcript.formatOperation(operation) + ": the lease never had exactly these keys");
    }

    /// Returns the newest revision that can exist at the given time. The leader supplies the keys, and may be ahead
    /// of the revision in the responding member's header.
    private long maxRevisionAt(long time) {
        return linearization.records().stream()
                .takeWhile(revisionRecord -> revisionRecord.notBefore() <= time)
                .mapToLong(Linearization.RevisionRecord::revision)
                .reduce(1, Math::max);
    }

    /// Returns whether the reported keys lie between two revisions. TimeToLive runs concurrently with apply, so it
    /// may see part of a transaction.
    private static boolean isBetween(Set<ByteString> before, Set<ByteString> reported, Set<ByteString> after) {
        return reported.stream().allMatch(key -> before.contains(key) || after.contains(key))
                && before.stream().allMatch(key -> reported.contains(key) || !after.contains(key));
    }

    private Set<ByteString> attachedKeys(long lease, long revision) {
        var keys = new HashSet<ByteString>();
        for (var kv : linearization.keysAt(revision)) {
            if (kv.getLease() == lease) {
                keys.add(kv.getKey());
            }
        }
        return keys;
    }
}

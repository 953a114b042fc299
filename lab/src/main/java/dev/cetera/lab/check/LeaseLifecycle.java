package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.lab.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Everything known about the lease with one ID, which may have been granted again after it ended. Confined to one
/// thread.
final class LeaseLifecycle {
    private static final long SECOND = 1_000_000_000;

    /// The time after which a member has abandoned a pending renewal. Its own timeout is 7 seconds by default.
    private static final long MAX_PENDING_NANOS = 10 * SECOND;

    /// A time in the far future to which durations can be added without overflow.
    private static final long FAR_FUTURE = Long.MAX_VALUE / 4;

    /// A grant or renewal that took effect at some time between `startNanos` and `endNanos`.
    private record Renewal(long startNanos, long endNanos, long ttlNanos, Operation operation) {}

    /// Records that the lease existed, or did not exist, at some time in an interval.
    ///
    /// @param revision the revision inferred to be the lease's end, if no client observed it; 0 for a direct
    ///     observation
    private record Observation(long earliest, long latest, long revision, String description) {}

    /// A violation found for this lease.
    ///
    /// @param endRevision the revision assumed to be the lease's end, which would have to be a different change; 0
    ///     if irrelevant
    record Failure(String text, long endRevision) {}

    private final long id;
    private final List<Renewal> grants = new ArrayList<>();
    private final List<Renewal> renewals = new ArrayList<>();
    private final List<Operation> unknownGrants = new ArrayList<>();
    private final List<Operation> unknownRenewals = new ArrayList<>();
    private final List<Operation> revocations = new ArrayList<>();
    private final List<Observation> missingObservations = new ArrayList<>();
    private final List<Observation> aliveObservations = new ArrayList<>();

    LeaseLifecycle(long id) {
        this.id = id;
    }

    long id() {
        return id;
    }

    // Recording

    void recordGrant(Operation operation, long ttlSeconds) {
        grants.add(new Renewal(operation.startNanos(), operation.endNanos(), ttlSeconds * SECOND, operation));
    }

    void recordUnknownGrant(Operation operation) {
        unknownGrants.add(operation);
    }

    void recordRenewal(Operation operation, long ttlSeconds) {
        renewals.add(new Renewal(operation.startNanos(), operation.endNanos(), ttlSeconds * SECOND, operation));
    }

    void recordUnknownRenewal(Operation operation) {
        unknownRenewals.add(operation);
    }

    /// Records a revocation that may have taken effect.
    void recordRevocation(Operation operation) {
        revocations.add(operation);
    }

    void recordMissing(Operation operation) {
        missingObservations.add(new Observation(
                operation.startNanos(), operation.endNanos(), 0, Transcript.formatOperation(operation)));
    }

    /// Records the revision at which the lease ended, according to the linearization.
    void recordEnd(Linearization.RevisionRecord end) {
        long revision = end.operation() == null ? end.revision() : 0;
        missingObservations.add(
                new Observation(end.notBefore(), end.notAfter(), revision, "it ended at revision " + end.revision()));
    }

    void recordAlive(Operation operation) {
        aliveObservations.add(new Observation(
                operation.startNanos(), operation.endNanos(), 0, Transcript.formatOperation(operation)));
    }

    void recordAlive(long timeNanos, String description) {
        aliveObservations.add(new Observation(timeNanos, timeNanos, 0, description));
    }

    // Checking

    boolean mayBeGranted(long ttlSeconds) {
        return !unknownGrants.isEmpty() || grants.stream().anyMatch(grant -> grant.ttlNanos() == ttlSeconds * SECOND);
    }

    boolean mayExistBy(long timeNanos) {
        return unknownGrants.stream().anyMatch(grant -> grant.startNanos() <= timeNanos)
                || grants.stream().anyMatch(grant -> grant.startNanos() <= timeNanos);
    }

    /// Returns the time until which every member queried by this operation must report the lease as alive, or
    /// `Long.MIN_VALUE` if that is uncertain.
    long certainlyAliveUntil(Operation query, TimeTolerance timeTolerance) {
        boolean isKnown = query.startNanos() >= timeTolerance.caughtUpSinceNanos()
                && grants.size() == 1
                && unknownGrants.isEmpty()
                && grants.getFirst().endNanos() <= query.startNanos() - SECOND
                && revocations.stream().noneMatch(revocation -> revocation.startNanos() <= query.endNanos());
        return !isKnown
                ? Long.MIN_VALUE
                : allRenewals().stream()
                        .filter(renewal -> renewal.endNanos() <= query.startNanos())
                        .mapToLong(renewal -> earliestExpiry(renewal, timeTolerance))
                        .reduce(Long.MIN_VALUE, Math::max);
    }

    /// Returns the first violation for this lease, or null if there is none.
    @Nullable
    Failure findViolation(TimeTolerance timeTolerance) {
        var failure = checkEarlyExpiry(timeTolerance);
        if (failure == null) {
            failure = checkRenewalAfterEnd();
        }
        if (failure == null) {
            var lateExpiry = checkLateExpiry(timeTolerance);
            failure = lateExpiry == null ? null : new Failure(lateExpiry, 0);
        }
        return failure;
    }

    private List<Renewal> allRenewals() {
        var combined = new ArrayList<>(grants);
        combined.addAll(renewals);
        combined.sort(Comparator.comparingLong(Renewal::startNanos));
        return combined;
    }

    private @Nullable Failure checkEarlyExpiry(TimeTolerance timeTolerance) {
        for (var renewal : allRenewals()) {
            long minExpiry = earliestExpiry(renewal, timeTolerance);
            for (var end : missingObservations) {
                if (end.latest() < minExpiry
                        && isAfter(end, renewal)
                        && !mayBeRevoked(renewal, end)
                        && !mayTargetEarlierGrant(renewal, end, timeTolerance)) {
                    return new Failure(
                            "it expired before its TTL: " + Transcript.formatOperation(renewal.operation()) + ", and "
                                    + end.description(),
                            end.revision());
                }
            }
        }
        return null;
    }

    /// Returns the earliest time at which the lease may expire after this renewal.
    private static long earliestExpiry(Renewal renewal, TimeTolerance timeTolerance) {
        return renewal.startNanos() + (long) (renewal.ttlNanos() * (1 - timeTolerance.maxClockDrift()));
    }

    /// Returns whether the observed end came after the renewal.
    private boolean isAfter(Observation end, Renewal renewal) {
        if (end.earliest() >= renewal.endNanos()) {
            return true;
        }
        // A lease that was granted only once cannot be renewed after its end.
        boolean isGrantedOnce = grants.size() == 1 && unknownGrants.isEmpty();
        return isGrantedOnce && end.earliest() >= grants.getFirst().endNanos();
    }

    private boolean mayBeRevoked(Renewal renewal, Observation end) {
        return revocations.stream()
                .anyMatch(revocation ->
                        revocation.startNanos() <= end.latest() && revocation.endNanos() >= renewal.startNanos());
    }

    /// Returns whether the end may be the expiry of an earlier lease with the same ID. A revocation entry carries
    /// only the ID, so it can hit a new lease if a client revoked and regranted that ID before the leader had
    /// applied either request. This is possible only shortly after the new grant.
    private boolean mayTargetEarlierGrant(Renewal renewal, Observation end, TimeTolerance timeTolerance) {
        return allGrants().stream()
                .filter(grant -> grant.startNanos() <= renewal.startNanos()
                        && end.earliest() <= saturatedAdd(grant.endNanos(), timeTolerance.overdueNanos()))
                .anyMatch(grant -> Stream.concat(allGrants().stream(), renewals.stream())
                        .anyMatch(earlier -> earlier.startNanos() < grant.startNanos()
                                && earliestExpiry(earlier, timeTolerance) <= end.latest()));
    }

    private List<Renewal> allGrants() {
        var combined = new ArrayList<>(grants);
        for (var operation : unknownGrants) {
            long ttl = ((LeaseGrantRequest) operation.request()).getTTL();
            combined.add(new Renewal(
                    operation.startNanos(), operation.startNanos() + MAX_PENDING_NANOS, ttl * SECOND, operation));
        }
        return combined;
    }

    private @Nullable Failure checkRenewalAfterEnd() {
        for (var end : missingObservations) {
            boolean regranted =
                    !unknownGrants.isEmpty() || grants.stream().anyMatch(grant -> grant.endNanos() >= end.earliest());
            for (var renewal : renewals) {
                if (!regranted && renewal.startNanos() > end.latest()) {
                    return new Failure(
                            "it was renewed after its end: " + Transcript.formatOperation(renewal.operation())
                                    + ", and " + end.description(),
                            end.revision());
                }
            }
        }
        return null;
    }

    private @Nullable String checkLateExpiry(TimeTolerance timeTolerance) {
        if (!unknownGrants.isEmpty() || grants.isEmpty()) {
            return null;
        }
        var observations = new ArrayList<>(aliveObservations);
        renewals.forEach(renewal -> observations.add(new Observation(
                renewal.startNanos(), renewal.endNanos(), 0, Transcript.formatOperation(renewal.operation()))));
        for (var observation : observations) {
            long deadline = latestExpiry(observation, timeTolerance);
            if (deadline != Long.MAX_VALUE && observation.earliest() > deadline + timeTolerance.overdueNanos()) {
                return "it outlived its TTL: " + observation.description();
            }
        }
        return null;
    }

    /// Returns the time by which the observed lease must have expired, excluding the allowed delay. A renewal
    /// invoked during the observation does not count, since it needs a live lease; a new grant does.
    private long latestExpiry(Observation observation, TimeTolerance timeTolerance) {
        long ttl = 0;
        long deadline = Long.MIN_VALUE;
        for (var renewal : allRenewals()) {
            ttl = Math.max(ttl, renewal.ttlNanos());
            if (renewal.startNanos() < (grants.contains(renewal) ? observation.latest() : observation.earliest())) {
                deadline = Math.max(deadline, saturatedAdd(renewal.endNanos(), renewal.ttlNanos(), timeTolerance));
            }
        }
        for (var renewal : unknownRenewals) {
            if (renewal.startNanos() < observation.earliest()) {
                deadline =
                        Math.max(deadline, saturatedAdd(renewal.startNanos() + MAX_PENDING_NANOS, ttl, timeTolerance));
            }
        }
        if (deadline == Long.MIN_VALUE) {
            // The lease was granted only after the observation.
            return Long.MAX_VALUE;
        }
        for (var electionWindow : timeTolerance.electionWindows()) {
            if (electionWindow.from() <= deadline + timeTolerance.overdueNanos()) {
                deadline = Math.max(deadline, saturatedAdd(electionWindow.until(), ttl, timeTolerance));
            }
        }
        return deadline;
    }

    private static long saturatedAdd(long from, long ttlNanos, TimeTolerance timeTolerance) {
        return saturatedAdd(from, (long) (ttlNanos * (1 + timeTolerance.maxClockDrift())));
    }

    private static long saturatedAdd(long from, long nanos) {
        return from >= FAR_FUTURE ? FAR_FUTURE : from + nanos;
    }
}

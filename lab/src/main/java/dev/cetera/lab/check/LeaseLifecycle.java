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
    private static final long LINGER = 10 * SECOND;

    /// A time in the far future to which durations can be added without overflow.
    private static final long FAR_FUTURE = Long.MAX_VALUE / 4;

    /// A grant or renewal that took effect at some time between `called` and `ended`.
    private record Renewal(long called, long ended, long ttlNanos, Operation operation) {}

    /// Records that the lease existed, or did not exist, at some time in an interval.
    ///
    /// @param revision the revision inferred to be the lease's end, if no client observed it; 0 for a direct
    ///     observation
    private record Observation(long earliest, long latest, long revision, String how) {}

    /// A violation found for this lease.
    ///
    /// @param end the revision assumed to be the lease's end, which would have to be a different change; 0 if
    ///     irrelevant
    record Failure(String text, long end) {}

    private final long id;
    private final List<Renewal> grants = new ArrayList<>();
    private final List<Renewal> renewals = new ArrayList<>();
    private final List<Operation> unknownGrants = new ArrayList<>();
    private final List<Operation> unknownRenewals = new ArrayList<>();
    private final List<Operation> revocations = new ArrayList<>();
    private final List<Observation> gone = new ArrayList<>();
    private final List<Observation> alive = new ArrayList<>();

    LeaseLifecycle(long id) {
        this.id = id;
    }

    long id() {
        return id;
    }

    // Recording

    void granted(Operation operation, long ttlSeconds) {
        grants.add(new Renewal(operation.called(), operation.ended(), ttlSeconds * SECOND, operation));
    }

    void unknownGrant(Operation operation) {
        unknownGrants.add(operation);
    }

    void renewed(Operation operation, long ttlSeconds) {
        renewals.add(new Renewal(operation.called(), operation.ended(), ttlSeconds * SECOND, operation));
    }

    void unknownRenewal(Operation operation) {
        unknownRenewals.add(operation);
    }

    /// Records a revocation that may have taken effect.
    void revocation(Operation operation) {
        revocations.add(operation);
    }

    void gone(Operation operation) {
        gone.add(new Observation(operation.called(), operation.ended(), 0, Transcript.line(operation)));
    }

    /// Records the revision at which the lease ended, according to the linearization.
    void ended(Linearization.RevisionRecord end) {
        long revision = end.operation() == null ? end.revision() : 0;
        gone.add(new Observation(end.notBefore(), end.notAfter(), revision, "it ended at revision " + end.revision()));
    }

    void alive(Operation operation) {
        alive.add(new Observation(operation.called(), operation.ended(), 0, Transcript.line(operation)));
    }

    void alive(long at, String how) {
        alive.add(new Observation(at, at, 0, how));
    }

    // Checking

    boolean mayBeGranted(long ttlSeconds) {
        return !unknownGrants.isEmpty() || grants.stream().anyMatch(grant -> grant.ttlNanos() == ttlSeconds * SECOND);
    }

    boolean mayExistBy(long at) {
        return unknownGrants.stream().anyMatch(grant -> grant.called() <= at)
                || grants.stream().anyMatch(grant -> grant.called() <= at);
    }

    /// Returns the time until which every member queried by this operation must report the lease as alive, or
    /// `Long.MIN_VALUE` if that is uncertain.
    long certainlyAliveUntil(Operation query, TimeTolerance timeTolerance) {
        boolean isKnown = query.called() >= timeTolerance.currentSince()
                && grants.size() == 1
                && unknownGrants.isEmpty()
                && grants.getFirst().ended() <= query.called() - SECOND
                && revocations.stream().noneMatch(revocation -> revocation.called() <= query.ended());
        return !isKnown
                ? Long.MIN_VALUE
                : allRenewals().stream()
                        .filter(renewal -> renewal.ended() <= query.called())
                        .mapToLong(renewal -> earliestExpiry(renewal, timeTolerance))
                        .reduce(Long.MIN_VALUE, Math::max);
    }

    /// Returns the first violation for this lease, or null if there is none.
    @Nullable
    Failure complaint(TimeTolerance timeTolerance) {
        var failure = checkEarlyExpiry(timeTolerance);
        if (failure == null) {
            failure = checkRenewalAfterEnd();
        }
        if (failure == null) {
            var late = checkLateExpiry(timeTolerance);
            failure = late == null ? null : new Failure(late, 0);
        }
        return failure;
    }

    private List<Renewal> allRenewals() {
        var all = new ArrayList<>(grants);
        all.addAll(renewals);
        all.sort(Comparator.comparingLong(Renewal::called));
        return all;
    }

    private @Nullable Failure checkEarlyExpiry(TimeTolerance timeTolerance) {
        for (var renewal : allRenewals()) {
            long minExpiry = earliestExpiry(renewal, timeTolerance);
            for (var end : gone) {
                if (end.latest() < minExpiry
                        && isAfter(end, renewal)
                        && !mayBeRevoked(renewal, end)
                        && !mayTargetEarlierGrant(renewal, end, timeTolerance)) {
                    return new Failure(
                            "it expired before its TTL: " + Transcript.line(renewal.operation()) + ", and " + end.how(),
                            end.revision());
                }
            }
        }
        return null;
    }

    /// Returns the earliest time at which the lease may expire after this renewal.
    private static long earliestExpiry(Renewal renewal, TimeTolerance timeTolerance) {
        return renewal.called() + (long) (renewal.ttlNanos() * (1 - timeTolerance.clockRate()));
    }

    /// Returns whether the observed end came after the renewal.
    private boolean isAfter(Observation end, Renewal renewal) {
        if (end.earliest() >= renewal.ended()) {
            return true;
        }
        // A lease that was granted only once cannot be renewed after its end.
        boolean once = grants.size() == 1 && unknownGrants.isEmpty();
        return once && end.earliest() >= grants.getFirst().ended();
    }

    private boolean mayBeRevoked(Renewal renewal, Observation end) {
        return revocations.stream()
                .anyMatch(revocation -> revocation.called() <= end.latest() && revocation.ended() >= renewal.called());
    }

    /// Returns whether the end may be the expiry of an earlier lease with the same ID. A revocation entry carries
    /// only the ID, so it can hit a new lease if a client revoked and regranted that ID before the leader had
    /// applied either request. This is possible only shortly after the new grant.
    private boolean mayTargetEarlierGrant(Renewal renewal, Observation end, TimeTolerance timeTolerance) {
        return allGrants().stream()
                .filter(grant -> grant.called() <= renewal.called()
                        && end.earliest() <= later(grant.ended(), timeTolerance.overdueNanos()))
                .anyMatch(grant -> Stream.concat(allGrants().stream(), renewals.stream())
                        .anyMatch(earlier -> earlier.called() < grant.called()
                                && earliestExpiry(earlier, timeTolerance) <= end.latest()));
    }

    private List<Renewal> allGrants() {
        var all = new ArrayList<>(grants);
        for (var operation : unknownGrants) {
            long ttl = ((LeaseGrantRequest) operation.request()).getTTL();
            all.add(new Renewal(operation.called(), operation.called() + LINGER, ttl * SECOND, operation));
        }
        return all;
    }

    private @Nullable Failure checkRenewalAfterEnd() {
        for (var end : gone) {
            boolean regranted =
                    !unknownGrants.isEmpty() || grants.stream().anyMatch(grant -> grant.ended() >= end.earliest());
            for (var renewal : renewals) {
                if (!regranted && renewal.called() > end.latest()) {
                    return new Failure(
                            "it was renewed after its end: " + Transcript.line(renewal.operation()) + ", and "
                                    + end.how(),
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
        var all = new ArrayList<>(alive);
        renewals.forEach(renewal ->
                all.add(new Observation(renewal.called(), renewal.ended(), 0, Transcript.line(renewal.operation()))));
        for (var observation : all) {
            long due = latestExpiry(observation, timeTolerance);
            if (due != Long.MAX_VALUE && observation.earliest() > due + timeTolerance.overdueNanos()) {
                return "it outlived its TTL: " + observation.how();
            }
        }
        return null;
    }

    /// Returns the time by which the observed lease must have expired, excluding the allowed delay. A renewal
    /// invoked during the observation does not count, since it needs a live lease; a new grant does.
    private long latestExpiry(Observation seen, TimeTolerance timeTolerance) {
        long ttl = 0;
        long due = Long.MIN_VALUE;
        for (var renewal : allRenewals()) {
            ttl = Math.max(ttl, renewal.ttlNanos());
            if (renewal.called() < (grants.contains(renewal) ? seen.latest() : seen.earliest())) {
                due = Math.max(due, later(renewal.ended(), renewal.ttlNanos(), timeTolerance));
            }
        }
        for (var renewal : unknownRenewals) {
            if (renewal.called() < seen.earliest()) {
                due = Math.max(due, later(renewal.called() + LINGER, ttl, timeTolerance));
            }
        }
        if (due == Long.MIN_VALUE) {
            // The lease was granted only after the observation.
            return Long.MAX_VALUE;
        }
        for (var electionWindow : timeTolerance.upheavals()) {
            if (electionWindow.from() <= due + timeTolerance.overdueNanos()) {
                due = Math.max(due, later(electionWindow.until(), ttl, timeTolerance));
            }
        }
        return due;
    }

    private static long later(long from, long ttlNanos, TimeTolerance timeTolerance) {
        return later(from, (long) (ttlNanos * (1 + timeTolerance.clockRate())));
    }

    private static long later(long from, long nanos) {
        return from >= FAR_FUTURE ? FAR_FUTURE : from + nanos;
    }
}

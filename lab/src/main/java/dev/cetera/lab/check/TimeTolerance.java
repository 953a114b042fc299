package dev.cetera.lab.check;

import dev.cetera.lab.history.Operation;
import java.util.Comparator;
import java.util.List;

/// The timing errors that a member is allowed without violating a guarantee.
///
/// @param clockRate the maximum relative clock drift in either direction; 0.01 is 1%
/// @param overdueNanos how long a lease may outlive its deadline while the leader is stable
/// @param upheavals the intervals in which a new leader may have taken over and reset every lease to its full TTL,
///     ordered by start time
/// @param currentSince the time from which every member has all writes acknowledged a second earlier; [Operation#NEVER]
///     if that cannot be guaranteed for all members
public record TimeTolerance(double clockRate, long overdueNanos, List<ElectionWindow> upheavals, long currentSince) {
    /// The time that members need to catch up after the last election window.
    private static final long CATCH_UP_NANOS = 2_000_000_000;

    /// The interval in which a leader may have been replaced. Both ends are equal if the exact time is known.
    public record ElectionWindow(long from, long until) {}

    public TimeTolerance {
        upheavals = upheavals.stream()
                .sorted(Comparator.comparingLong(ElectionWindow::from))
                .toList();
    }

    /// Creates a tolerance under which members may lag at any time.
    public TimeTolerance(double clockRate, long overdueNanos, List<ElectionWindow> upheavals) {
        this(clockRate, overdueNanos, upheavals, Operation.NEVER);
    }

    /// Returns a tolerance that allows leader changes and lagging members only before `nanos`.
    public static TimeTolerance calmSince(long nanos, double clockRate, long overdueNanos) {
        var electionWindow = new ElectionWindow(Long.MIN_VALUE, nanos);
        return new TimeTolerance(clockRate, overdueNanos, List.of(electionWindow), nanos + CATCH_UP_NANOS);
    }
}

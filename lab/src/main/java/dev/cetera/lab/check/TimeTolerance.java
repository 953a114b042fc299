package dev.cetera.lab.check;

import dev.cetera.lab.history.Operation;
import java.util.Comparator;
import java.util.List;

/// The timing errors that a member is allowed without violating a guarantee.
///
/// @param maxClockDrift the maximum relative clock drift in either direction; 0.01 is 1%
/// @param overdueNanos how long a lease may outlive its deadline while the leader is stable
/// @param electionWindows the intervals in which a new leader may have taken over and reset every lease to its full
///     TTL, ordered by start time
/// @param caughtUpSinceNanos the time from which every member has all writes acknowledged a second earlier;
///     [Operation#NEVER] if that cannot be guaranteed for all members
public record TimeTolerance(
        double maxClockDrift, long overdueNanos, List<ElectionWindow> electionWindows, long caughtUpSinceNanos) {
    /// The time that members need to catch up after the last election window.
    private static final long CATCH_UP_NANOS = 2_000_000_000;

    /// The interval in which a leader may have been replaced. Both ends are equal if the exact time is known.
    public record ElectionWindow(long from, long until) {}

    public TimeTolerance {
        electionWindows = electionWindows.stream()
                .sorted(Comparator.comparingLong(ElectionWindow::from))
                .toList();
    }

    /// Creates a tolerance under which members may lag at any time.
    public TimeTolerance(double maxClockDrift, long overdueNanos, List<ElectionWindow> electionWindows) {
        this(maxClockDrift, overdueNanos, electionWindows, Operation.NEVER);
    }

    /// Returns a tolerance that allows leader changes and lagging members only before `nanos`.
    public static TimeTolerance stableSince(long nanos, double maxClockDrift, long overdueNanos) {
        var electionWindow = new ElectionWindow(Long.MIN_VALUE, nanos);
        return new TimeTolerance(maxClockDrift, overdueNanos, List.of(electionWindow), nanos + CATCH_UP_NANOS);
    }
}

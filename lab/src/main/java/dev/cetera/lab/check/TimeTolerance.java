package dev.cetera.lab.check;

import dev.cetera.lab.history.Operation;
import java.util.Comparator;
import java.util.List;

/// How far a member may be off without breaking a promise about time.
///
/// @param clockRate    clocks run too fast or too slow by at most this share: 0.01 is a hundredth
/// @param overdueNanos a lease may live on for so long after it was due, while a leader stands
/// @param upheavals    times when a new leader may have taken over, which gives every lease its full time
///                     again; in the order of their beginnings
/// @param currentSince from then on every member knows what was acknowledged a second ago; [Operation#NEVER] when
///                     nobody can say that of all of them
public record TimeTolerance(double clockRate, long overdueNanos, List<ElectionWindow> upheavals, long currentSince) {
    /// After the last upheaval.
    private static final long UNTIL_CURRENT = 2_000_000_000;

    /// From the first moment when a leader may have been replaced to the last one; the same for a single known
    /// moment.
    public record ElectionWindow(long from, long until) {}

    public TimeTolerance {
        upheavals = upheavals.stream()
                .sorted(Comparator.comparingLong(ElectionWindow::from))
                .toList();
    }

    /// Members may lag at any time.
    public TimeTolerance(double clockRate, long overdueNanos, List<ElectionWindow> upheavals) {
        this(clockRate, overdueNanos, upheavals, Operation.NEVER);
    }

    /// Leaders may have changed and members lagged at any time before `nanos`, and not after it.
    public static TimeTolerance calmSince(long nanos, double clockRate, long overdueNanos) {
        var electionWindow = new ElectionWindow(Long.MIN_VALUE, nanos);
        return new TimeTolerance(clockRate, overdueNanos, List.of(electionWindow), nanos + UNTIL_CURRENT);
    }
}

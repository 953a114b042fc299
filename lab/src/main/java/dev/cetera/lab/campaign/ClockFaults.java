package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Faults that step a member's wall clock forward or backward.
///
/// Confined to the round's thread.
final class ClockFaults {
    private static final int SECONDS_PER_DAY = 86_400;

    private final FaultCluster faultCluster;
    private final Map<Member, FakeTimeClock> clocks;

    /// Creates the faults for the members that have a fake clock in `clocks`.
    ClockFaults(FaultCluster faultCluster, Map<Member, FakeTimeClock> clocks) {
        this.faultCluster = faultCluster;
        this.clocks = clocks;
    }

    List<Fault> all() {
        return clocks.isEmpty() ? List.of() : List.of(new Fault("clock step", 12, this::stepClock));
    }

    private void stepClock() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        FakeTimeClock fakeTimeClock = clocks.get(victim);
        if (fakeTimeClock == null) {
            return;
        }
        int maxSeconds = faultCluster.random().nextBoolean() ? 30 : SECONDS_PER_DAY;
        int seconds = faultCluster.random().nextInt(2 * maxSeconds) - maxSeconds;
        faultCluster.logEvent("the clock of " + victim.name() + " is set to " + seconds + " s from real time");
        fakeTimeClock.setOffset(seconds);
        faultCluster.sleepUpTo(2000);
    }
}

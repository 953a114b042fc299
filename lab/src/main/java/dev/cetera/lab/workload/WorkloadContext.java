package dev.cetera.lab.workload;

import java.util.Random;
import java.util.function.Supplier;

/// The state shared by all clients of a workload.
///
/// @param profileSupplier supplies the current profile
record WorkloadContext(
        Scheduler scheduler,
        Endpoints endpoints,
        Supplier<Profile> profileSupplier,
        Random random,
        ObservedState observedState,
        Recorder recorder) {
    /// The backoff after a failed call.
    static final DurationRange FAILURE_BACKOFF = DurationRange.ofMillis(10, 300);

    Profile profile() {
        return profileSupplier.get();
    }

    /// Returns true with probability `1 / of`.
    boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    /// Randomly chooses whether a call requires a leader.
    UnaryCall.LeaderPolicy randomLeaderPolicy() {
        return oneIn(4) ? UnaryCall.LeaderPolicy.REQUIRED : UnaryCall.LeaderPolicy.NOT_REQUIRED;
    }
}

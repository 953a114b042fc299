package dev.cetera.lab.workload;

import java.util.Random;
import java.util.function.Supplier;

/// The state shared by all clients of a workload.
///
/// @param now supplies the current profile
record WorkloadContext(
        Scheduler stage, Endpoints doors, Supplier<Profile> now, Random random, ObservedState lore, Recorder recorder) {
    /// The backoff after a failed call.
    static final DurationRange AFTER_FAILURE = DurationRange.ofMillis(10, 300);

    Profile profile() {
        return now.get();
    }

    /// Returns true with probability `1 / of`.
    boolean once(int of) {
        return random.nextInt(of) == 0;
    }

    /// Randomly chooses whether a call requires a leader.
    UnaryCall.Leader leader() {
        return once(4) ? UnaryCall.Leader.REQUIRED : UnaryCall.Leader.WAITED_FOR;
    }
}

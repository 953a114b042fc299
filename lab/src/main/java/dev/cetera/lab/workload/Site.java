package dev.cetera.lab.workload;

import java.util.Random;
import java.util.function.Supplier;

/// What all clients of a workload share.
///
/// @param now what they do at present
record Site(Stage stage, Doors doors, Supplier<Profile> now, Random random, Lore lore, Recorder recorder) {
    /// Nobody asks again at once where it was just turned away.
    static final Span AFTER_FAILURE = Span.ofMillis(10, 300);

    Profile profile() {
        return now.get();
    }

    /// True once in `of` times.
    boolean once(int of) {
        return random.nextInt(of) == 0;
    }

    /// Some calls want to be refused at once by a member without a leader.
    Exchange.Leader leader() {
        return once(4) ? Exchange.Leader.REQUIRED : Exchange.Leader.WAITED_FOR;
    }
}

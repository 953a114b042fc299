package dev.cetera.lab.campaign;

import java.io.IOException;
import java.util.List;
import java.util.Random;

/// A kind of fault.
///
/// @param weight the weight of this fault in the random selection
record Fault(String name, int weight, Action action) {
    /// Injects the fault and then removes it. Members that it leaves stopped are restarted elsewhere.
    @FunctionalInterface
    interface Action {
        void inject() throws IOException, InterruptedException;
    }

    static Fault pickRandom(List<Fault> faults, Random random) {
        int roll = random.nextInt(faults.stream().mapToInt(Fault::weight).sum());
        for (Fault fault : faults) {
            roll -= fault.weight;
            if (roll < 0) {
                return fault;
            }
        }
        throw new IllegalStateException("the weights have changed");
    }
}

package dev.cetera.lab.workload;

import java.util.Random;
import org.jspecify.annotations.Nullable;

/// The endpoints of all members.
@FunctionalInterface
public interface Endpoints {
    /// Returns a random endpoint, which may be unresponsive, or null if none is available.
    @Nullable
    Endpoint pick(Random random);
}

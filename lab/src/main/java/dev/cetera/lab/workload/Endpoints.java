package dev.cetera.lab.workload;

import java.util.Random;
import org.jspecify.annotations.Nullable;

/// The endpoints of all members.
@FunctionalInterface
public interface Endpoints {
    /// Some way to somebody, who need not answer; null when there is nobody to ask now.
    @Nullable
    Endpoint any(Random random);
}

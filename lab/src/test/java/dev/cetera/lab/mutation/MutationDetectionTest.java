package dev.cetera.lab.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs the simulator on every mutation. `-Dcetera.mutations=REGEX` selects some by their `area/name`.
@Tag("release")
@Order(6)
class MutationDetectionTest {
    /// The product without a bug. Its results are cached, because the first few seeds detect most mutations.
    private static final class Control {
        private final Mutant product;
        private final Map<Mutant.Run, Optional<String>> failures = new ConcurrentHashMap<>();

        Control(List<Mutation.Edit> simulatorEdits) {
            product = Mutant.of(simulatorEdits);
        }

        Optional<String> failure(Mutant.Run run) {
            return failures.computeIfAbsent(run, product::failure);
        }
    }

    private static final Map<List<Mutation.Edit>, Control> CONTROLS = new ConcurrentHashMap<>();

    @BeforeAll
    static void disableLogging() {
        Logger.getLogger("").setLevel(Level.OFF);
    }

    static Stream<Mutation> mutations() throws IOException {
        var selected =
                Pattern.compile(System.getProperty("cetera.mutations", "")).asPredicate();
        return Mutations.all().stream().filter(mutation -> selected.test(mutation.area() + "/" + mutation.name()));
    }

    /// Runs on its own thread, because a mutant can loop forever.
    @ParameterizedTest(name = "{0}")
    @MethodSource("mutations")
    @Execution(ExecutionMode.CONCURRENT)
    @Timeout(value = 20, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void simulatorDetects(Mutation mutation) {
        var mutant = Mutant.of(mutation.edits());
        var otherFailure = "none";
        for (int seed = 0; seed < mutation.maxSeeds(); seed++) {
            var run = new Mutant.Run(mutation.simulation(), mutation.members(), seed);
            var failure = mutant.failure(run);
            if (failure.isPresent()
                    && mutation.expectedFailure().matcher(failure.get()).find()) {
                var control = CONTROLS.computeIfAbsent(mutation.simulatorEdits(), Control::new);
                assertThat(control.failure(run)).as("%s without the bug", run).isEmpty();
                System.out.printf(
                        "%s, seed %d: %.200s%n", mutation, seed, failure.get().replace('\n', ' '));
                return;
            }
            otherFailure = failure.orElse(otherFailure);
        }
        fail("%s is not detected in %d seeds; last other failure: %s", mutation, mutation.maxSeeds(), otherFailure);
    }
}

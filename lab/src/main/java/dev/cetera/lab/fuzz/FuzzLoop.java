package dev.cetera.lab.fuzz;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Feeds mutated inputs to one target and keeps those that produce a new result or, if coverage is tracked, reach new
/// code. Each bug is reported once. Confined to one thread.
final class FuzzLoop {
    /// The maximum pool size. Beyond it, a new input replaces a random one.
    private static final int MAX_POOL = 2_000;

    private static final long MINIMIZE_MILLIS = 20_000;

    private final FuzzTarget target;
    private final Random random;
    private final Mutator mutator;
    private final Oracle oracle = new Oracle();
    private final Runnable beforeEach;
    private final BooleanSupplier reachedMore;
    private final Consumer<byte[]> onInput;
    private final List<byte[]> pool = new ArrayList<>();
    private final Set<String> shapes = new HashSet<>();
    private final Map<String, byte[]> found = new HashMap<>();
    private long inputs;
    private long accepted;

    /// A new finding and the input that triggered it.
    record Found(Finding finding, byte[] input) {}

    /// Creates a loop whose pool holds the target's seeds.
    ///
    /// @param beforeEach resets the hit counts before each input
    /// @param reachedMore returns whether the last input increased coverage
    /// @param onInput receives each input before it runs, including corpus inputs and minimization candidates
    FuzzLoop(
            FuzzTarget target,
            Random random,
            Runnable beforeEach,
            BooleanSupplier reachedMore,
            Consumer<byte[]> onInput) {
        this.onInput = onInput;
        this.target = target;
        this.random = random;
        this.mutator = new Mutator(target, random);
        this.beforeEach = beforeEach;
        this.reachedMore = reachedMore;
        oracle.warmUp(target);
        pool.addAll(target.seeds());
    }

    /// Returns a loop without coverage feedback, guided only by the target's results.
    static FuzzLoop unguided(FuzzTarget target, Random random) {
        return new FuzzLoop(target, random, () -> {}, () -> false, _ -> {});
    }

    /// Generates one input and runs it.
    ///
    /// @return the finding if the input triggers a new bug, otherwise null
    @Nullable
    Found step() {
        return take(mutator.next(pool));
    }

    /// Runs the given input. Returns the finding if it triggers a new bug, otherwise null.
    @Nullable
    Found take(byte[] input) {
        inputs++;
        beforeEach.run();
        onInput.accept(input);
        var verdict = oracle.judge(target, input);
        boolean more = reachedMore.getAsBoolean();
        switch (verdict) {
            case Verdict.Accepted(var shape) -> {
                accepted++;
                keepIf(shapes.add("+" + shape) || more, input);
            }
            case Verdict.Refused(var shape) -> keepIf(shapes.add("-" + shape) || more, input);
            case Verdict.Broken(var finding) -> {
                if (found.put(finding.kind(), input) == null) {
                    return new Found(finding, input);
                }
            }
        }
        return null;
    }

    private void keepIf(boolean interesting, byte[] input) {
        if (!interesting) {
            return;
        }
        if (pool.size() < MAX_POOL) {
            pool.add(input);
        } else {
            pool.set(random.nextInt(pool.size()), input);
        }
    }

    /// Returns the smallest input found that triggers the same bug.
    byte[] minimized(Found bug) {
        return new Minimizer(
                        smaller -> {
                            onInput.accept(smaller);
                            return oracle.judge(target, smaller) instanceof Verdict.Broken(var finding)
                                    && finding.kind().equals(bug.finding.kind());
                        },
                        MINIMIZE_MILLIS)
                .minimize(bug.input);
    }

    long inputs() {
        return inputs;
    }

    /// Returns the number of inputs that the target accepted.
    long accepted() {
        return accepted;
    }

    int poolSize() {
        return pool.size();
    }

    int bugs() {
        return found.size();
    }
}

package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.raftpb.MalformedException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Runs the fuzzer against parsers with planted bugs.
final class FuzzLoopTest {
    private static final List<byte[]> SEEDS = List.of("abcdefghijklmnop".getBytes(UTF_8));

    private static FuzzLoop hunt(FuzzTarget.Reader reader) {
        var target = FuzzTarget.of("planted", SEEDS, Set.of(IOException.class), reader);
        return FuzzLoop.unguided(target, new Random(1));
    }

    private static FuzzLoop.@Nullable Found found(FuzzLoop fuzzLoop) {
        for (int i = 0; i < 20_000; i++) {
            var found = fuzzLoop.step();
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    @Test
    void anUntypedExceptionIsFoundAndItsInputMadeSmall() {
        var fuzzLoop = hunt(input -> {
            for (byte next : input) {
                if (next == 'Z') {
                    throw new IndexOutOfBoundsException("planted");
                }
            }
            return "fine";
        });
        var found = Objects.requireNonNull(found(fuzzLoop));
        assertThat(found.finding().kind()).startsWith("IndexOutOfBoundsException at ");
        assertThat(fuzzLoop.minimized(found)).isEqualTo(new byte[] {'Z'});
    }

    @Test
    void memoryBeyondTheBudgetIsFound() {
        var found = Objects.requireNonNull(found(hunt(input -> {
            int announced = input.length > 0 && input[0] == 'b' ? 16 << 20 : 0;
            return "of " + new byte[announced].length;
        })));
        assertThat(found.finding().kind()).isEqualTo("memory");
    }

    @Test
    void aTypedRefusalIsNoBug() {
        var fuzzLoop = hunt(input -> {
            if (input.length == 0 || input[0] != 'a') {
                throw new IOException("typed");
            }
            return "fine";
        });
        assertThat(found(fuzzLoop)).isNull();
        assertThat(fuzzLoop.accepted()).isPositive().isLessThan(fuzzLoop.inputs());
    }

    private static Finding replayed(FuzzTarget.Reader reader, Duration patience) throws InterruptedException {
        var target = FuzzTarget.of("planted", SEEDS, Set.of(IOException.class), reader);
        var verdict = FuzzCommand.judge(() -> target, new byte[0], patience);
        return ((Oracle.Verdict.Broken) verdict).finding();
    }

    @Test
    void aReplayThatDoesNotEndSaysWhereItIs() throws InterruptedException {
        var hang = replayed(
                _ -> {
                    TimeUnit.DAYS.sleep(1);
                    return "late";
                },
                Duration.ofSeconds(1));
        assertThat(hang.kind()).isEqualTo("hang");
        assertThat(hang.text()).contains("FuzzLoopTest");
    }

    @Test
    void aRefusalOfWhatIsSoundIsABug() throws InterruptedException {
        var refusal = replayed(
                _ -> {
                    throw new IOException("typed");
                },
                Duration.ofMinutes(1));
        assertThat(refusal.text()).contains("a seed of planted is not accepted");
    }

    /// There is neither such a target nor such a folder.
    @Test
    void aHuntThatFailsIsToldAndCountedWhenNothingCanBeKept() {
        assertThat(new FuzzSession().applyAsInt(List.of("planted", "0", "1", "/dev/null")))
                .isEqualTo(1);
    }

    @Test
    void theSameSeedMakesTheSameInputs() throws IOException {
        for (var name : List.of("wal", "bolt", "message", "v2-tree", "flags", "entries")) {
            var target = Targets.named(name);
            var one = new Mutator(target, new Random(5));
            var other = new Mutator(target, new Random(5));
            for (int i = 0; i < 50; i++) {
                assertThat(one.next(target.seeds())).isEqualTo(other.next(target.seeds()));
            }
        }
    }

    @Test
    void instrumentedCodeTellsWhereItWas() throws ReflectiveOperationException {
        var loader = new InstrumentedClasses(FuzzLoopTest.class.getClassLoader());
        var codec = loader.loadClass("dev.cetera.raftpb.MessageCodec");
        var decode = codec.getMethod("decode", byte[].class);
        Coverage.forget();
        assertThat(reachesMore(() -> decode.invoke(null, (Object) new byte[] {8, 8})))
                .isTrue();
        assertThat(reachesMore(() -> decode.invoke(null, (Object) new byte[] {8, 8})))
                .isFalse();
        assertThat(reachesMore(() -> decode.invoke(null, (Object) new byte[] {8, 8, 16, 0, 98, 1, 7})))
                .isTrue();
        assertThatThrownBy(() -> decode.invoke(null, (Object) new byte[] {8}))
                .hasCauseInstanceOf(
                        loader.loadClass(MalformedException.class.getName()).asSubclass(Exception.class));
        assertThat(Coverage.reached()).isGreaterThan(20);
    }

    @FunctionalInterface
    private interface Step {
        Object run() throws ReflectiveOperationException;
    }

    private static boolean reachesMore(Step step) throws ReflectiveOperationException {
        Coverage.begin();
        step.run();
        return Coverage.foundMore();
    }

    @Test
    void checksumsAreRepaired() throws Exception {
        var target = Targets.named("wal");
        int repaired = 0;
        for (int at = 0; at < target.seeds().getFirst().length; at++) {
            byte[] changed = target.seeds().getFirst().clone();
            changed[at] ^= 1;
            var shape = new Oracle().judge(target, changed).toString();
            var again = new Oracle().judge(target, target.repair().apply(changed));
            repaired += shape.contains("crc mismatch") && again instanceof Oracle.Verdict.Accepted ? 1 : 0;
        }
        assertThat(repaired).isPositive();
    }
}

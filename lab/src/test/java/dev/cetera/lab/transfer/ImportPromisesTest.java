package dev.cetera.lab.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.lab.console.LocalMember;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import io.grpc.Status;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// An import gives exactly the keys of its file in one revision, and its undo file exactly the earlier keys, whenever
/// it is killed, loses a response or meets a writer.
@SuppressWarnings("NullAway.Init")
class ImportPromisesTest {
    @RegisterExtension
    static final TestScope scope = new TestScope();

    private static final AtomicInteger UNDO_FILES = new AtomicInteger();
    private static final String PREFIX = "/p/";
    private static Workbench bench;
    private static SteppedKv relay;

    @BeforeAll
    static void start() throws Exception {
        var member = scope.closing(LocalMember.start(scope.directory(), "--unsafe-no-fsync"));
        bench = scope.closing(new Workbench(member.endpoint(), scope.directory()));
        relay = scope.closing(new SteppedKv(member.endpoint()));
        List.of("/p", "/p0", "/o/").forEach(key -> bench.put(key, "outside"));
    }

    /// Exports `wanted`, and leaves the store at `before`.
    private static void prepare(Map<Key, Value> before, Map<Key, Value> wanted) {
        bench.set(PREFIX, wanted);
        bench.succeed("export --prefix /p/ --output @wanted.json --allow-empty");
        bench.set(PREFIX, before);
    }

    private static String newUndoFile() {
        return "undo-" + UNDO_FILES.incrementAndGet() + ".json";
    }

    private static String importCommand(String undoFile) {
        return "import @wanted.json --prefix /p/ --prune --allow-empty --yes --undo-file @" + undoFile;
    }

    private static Result runRelayed(String command) {
        return bench.runAt(relay.endpoint(), command, InputStream.nullInputStream());
    }

    @Test
    void importAndRollbackGiveTheExactKeysInOneRevisionEach() {
        var nested = new HashSet<Boolean>();
        Seeds.forEach(16, seed -> {
            var random = new Random(seed * 7919);
            var before = Workbench.generate(random, PREFIX, Map.of(), random.nextInt(seed % 2 == 0 ? 10 : 500));
            var wanted = Workbench.generate(random, PREFIX, before, random.nextInt(seed % 2 == 0 ? 10 : 200));
            prepare(before, wanted);
            boolean differs = !before.equals(wanted);
            assertThat(bench.run("diff @wanted.json").code()).isEqualTo(differs ? 10 : 0);
            long revision = bench.revision();

            var imported = bench.succeed(importCommand(newUndoFile()));

            nested.add(imported.out().lines().count() > 140);
            assertThat(bench.keys(PREFIX)).isEqualTo(wanted);
            assertThat(bench.revision()).isEqualTo(revision + (differs ? 1 : 0));
            assertThat(bench.succeed("diff @wanted.json").out()).contains("0 to create, 0 to change, 0 to delete.");
            bench.succeed("export --prefix /p/ --output @again.json --allow-empty");
            assertThat(bench.file("again.json")).hasSameBinaryContentAs(bench.file("wanted.json"));
            if (differs) {
                assertThat(bench.rollBack(imported, "").code()).isZero();
                assertThat(bench.keys(PREFIX)).isEqualTo(before);
                assertThat(bench.revision()).isEqualTo(revision + 2);
            }
            assertThat(bench.keys("/")).hasSize(before.size() + 3);
        });
        assertThat(nested).containsExactlyInAnyOrder(true, false);
    }

    /// A killed command is one that never gets past a step. It is still blocked when the next one runs.
    @ParameterizedTest
    @CsvSource({"12, false", "400, false", "6, true"})
    void aKillAtAnyStepLeavesAnExactUndoAndCanBeRepeated(int keys, boolean inBatches) throws Exception {
        var random = new Random(keys);
        var before = Workbench.generate(random, PREFIX, Map.of(), keys);
        var wanted = Workbench.generate(random, PREFIX, before, keys / 2);
        if (inBatches) {
            wanted.putAll(Workbench.numbered("/p/large", 4, "x".repeat(450_000)));
        }
        var states = new HashSet<Map<Key, Value>>();
        prepare(before, wanted);
        for (int step = 0; ; step++) {
            var undo = newUndoFile();
            var command = importCommand(undo) + (inBatches ? " --batches" : "");
            var stopped = new CompletableFuture<Boolean>();
            var released = new CompletableFuture<Boolean>();
            int killStep = step;
            relay.atEachStep(current -> {
                if (current.number() >= killStep) {
                    stopped.complete(true);
                    var _ = released.join();
                    throw Status.PERMISSION_DENIED.asRuntimeException();
                }
            });
            var process = Thread.ofPlatform().start(() -> {
                try {
                    runRelayed(command);
                } finally {
                    stopped.complete(false);
                }
            });
            boolean wasKilled = stopped.join();

            var state = bench.keys(PREFIX);
            states.add(state);
            assertThat(state.equals(before) || Files.exists(bench.file(undo))).isTrue();
            if (!state.keySet().containsAll(before.keySet())) {
                assertThat(state).as("deletes come last").containsAllEntriesOf(wanted);
            }
            bench.succeed(command);
            assertThat(bench.keys(PREFIX)).isEqualTo(wanted);
            bench.succeed("import @" + undo + " --prefix /p/ --yes");
            assertThat(bench.keys(PREFIX)).isEqualTo(before);

            process.interrupt();
            process.join();
            released.complete(true);
            if (!wasKilled) {
                break;
            }
        }
        assertThat(states).contains(before, wanted).matches(all -> (all.size() > 2) == inBatches, "atomic or not");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 300})
    void besideAWriterTheKeysAreExactOrTheCommandFails(int keys) {
        var codes = new HashSet<Integer>();
        var random = new Random(keys);
        var before = Workbench.generate(random, PREFIX, Map.of(), keys);
        var wanted = Workbench.generate(random, PREFIX, before, keys / 2);
        var allKeys = new TreeMap<>(before);
        allKeys.putAll(wanted);
        allKeys.put(Key.of("/p/theirs"), Value.EMPTY);
        prepare(before, wanted);
        Seeds.forEach(30, seed -> {
            var choices = new Random(seed * 7919);
            var victim = seed % 6 == 0
                    ? Key.of("/p/theirs")
                    : List.copyOf(allKeys.keySet()).get(choices.nextInt(allKeys.size()));
            boolean deletes = choices.nextBoolean();
            boolean isLate = choices.nextBoolean();
            var hasWritten = new AtomicBoolean();
            bench.set(PREFIX, before);
            relay.atEachStep(step -> {
                if ((isLate ? step.isBeforeTxn() : step.number() == seed % 4) && !hasWritten.getAndSet(true)) {
                    if (deletes) {
                        bench.client().kv().delete(victim);
                    } else {
                        bench.client().kv().put(victim, Value.of("theirs"));
                    }
                }
            });
            var undo = newUndoFile();

            var result = runRelayed(importCommand(undo));

            codes.add(result.code());
            var state = bench.keys(PREFIX);
            if (result.code() == 0) {
                assertThat(state).isEqualTo(wanted);
                assertThat(deletes && isLate && before.containsKey(victim) && wanted.containsKey(victim))
                        .as("a delete is undone in silence")
                        .isFalse();
                if (!deletes) {
                    assertThat(bench.rollBack(result, "").code()).isZero();
                    assertThat(bench.keys(PREFIX)).as("no write is lost").containsEntry(victim, Value.of("theirs"));
                }
            } else {
                boolean isWritten = result.err().contains("the import is written, but another client");
                var expected = new TreeMap<>(isWritten ? wanted : before);
                if (!deletes || !result.err().contains("just before it")) {
                    expected.compute(victim, (_, _) -> deletes ? null : Value.of("theirs"));
                }
                assertThat(state).as("%s", result).isEqualTo(expected);
                assertThat(Files.exists(bench.file(undo))).isEqualTo(isWritten);
            }
        });
        assertThat(codes).containsExactlyInAnyOrder(0, 1);
    }

    @Test
    void heartbeatsDelayALargeImportAndOnlyEndlessOnesRefuseIt() {
        var wanted = Workbench.numbered(PREFIX, 200, "v");
        prepare(Map.of(), wanted);
        var beats = new AtomicInteger(4);
        relay.atEachStep(step -> {
            if (step.isBeforeTxn() && beats.getAndDecrement() > 0) {
                bench.putLeased("/p/heartbeat", "");
            }
        });
        var undo = newUndoFile();
        assertThat(runRelayed(importCommand(undo)).err()).contains("keep writing", "nothing was written", "--batches");
        assertThat(bench.keys(PREFIX)).hasSize(1);

        for (var retry : Map.of(3, "", 100, " --batches").entrySet()) {
            bench.set(PREFIX, Map.of());
            beats.set(retry.getKey());
            assertThat(runRelayed(importCommand(undo) + retry.getValue()).code())
                    .isZero();
            assertThat(bench.keys(PREFIX)).hasSize(201).containsAllEntriesOf(wanted);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, true", "3, false", "200, true", "200, false"})
    void aTimeoutIsNoFailure(int keys, boolean isApplied) {
        var wanted = Workbench.numbered(PREFIX, keys, "new");
        var before = Workbench.numbered(PREFIX, keys + 1, "old");
        prepare(before, wanted);
        var hasFailed = new AtomicBoolean();
        relay.atEachStep(step -> {
            if ((isApplied ? step.isAfterTxn() : step.isBeforeTxn()) && !hasFailed.getAndSet(true)) {
                throw Status.UNAVAILABLE
                        .withDescription("etcdserver: request timed out")
                        .asRuntimeException();
            }
        });
        long revision = bench.revision();

        var result = runRelayed(importCommand(newUndoFile()));

        assertThat(result.code()).as("%s", result).isZero();
        assertThat(bench.keys(PREFIX)).isEqualTo(wanted);
        assertThat(bench.revision()).isEqualTo(revision + 1);
        assertThat(bench.rollBack(result, "").code()).isZero();
        assertThat(bench.keys(PREFIX)).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"2100, ' --batches'", "3, ''"})
    void aRepeatedCommandFindsTheDefaultUndoFileOfAnUnfinishedImport(int keys, String flags) {
        var before = Workbench.numbered(PREFIX, 2, "old");
        prepare(before, Workbench.numbered(PREFIX, keys, "new"));
        var isCutOff = new AtomicBoolean();
        relay.atEachStep(step -> {
            if (isCutOff.get() || step.isAfterTxn()) {
                isCutOff.set(true);
                throw Status.INTERNAL.asRuntimeException();
            }
        });
        var command = "import @wanted.json --prefix /p/ --yes" + flags;
        assertThat(runRelayed(command).code()).isOne();
        assertThat(bench.keys(PREFIX)).isNotEqualTo(before);

        var repeated = bench.succeed(command);

        var report = flags.isEmpty() ? repeated.err() : repeated.out();
        assertThat(bench.rollBack(new Result(0, report, ""), "").code()).isZero();
        assertThat(bench.keys(PREFIX)).isEqualTo(before);
        assertThat(bench.succeed(command).err()).doesNotContain("earlier", "unfinished");
    }

    @Test
    void anUnknownOutcomeKeepsTheUndoFile() {
        prepare(Workbench.numbered(PREFIX, 2, "old"), Workbench.numbered(PREFIX, 2, "new"));
        relay.atEachStep(step -> {
            if (step.isAfterTxn()) {
                bench.put("/p/0", "theirs");
                throw Status.UNAVAILABLE
                        .withDescription("etcdserver: request timed out")
                        .asRuntimeException();
            }
        });
        var undo = newUndoFile();

        var result = runRelayed(importCommand(undo));

        assertThat(result.code()).isOne();
        assertThat(result.err()).contains("all changes or none may be written").doesNotContain("nothing was");
        assertThat(bench.file(undo)).content().contains("old");
    }

    @Test
    void beyondOneTransactionOnlyBatchesProceedAndAnUndoHasNoLimit() throws Exception {
        prepare(Map.of(), Workbench.numbered(PREFIX, 1984, "v"));
        long revision = bench.revision();
        bench.succeed(importCommand(newUndoFile()));
        assertThat(bench.revision()).isEqualTo(revision + 1);

        prepare(Map.of(), Workbench.numbered(PREFIX, 1985, "v"));
        bench.refuse(importCommand(newUndoFile()), 1, "--batches");
        prepare(Map.of(), Workbench.numbered(PREFIX, 2, "x".repeat(700_000)));
        bench.write("wanted.json", Files.readString(bench.file("wanted.json")).replace("xx", "xxx"));
        bench.refuse(importCommand(newUndoFile()), 1, "nothing was written; --batches");
        bench.write(
                "wanted.json",
                Files.readString(bench.file("wanted.json"))
                        .replace("/p/1\", \"value\": \"", "/p/1\", \"value\": \"" + "y".repeat(700_000)));
        bench.refuse(importCommand(newUndoFile()) + " --batches", 1, "\"/p/1\" exceeds the cluster's request limit");
        assertThat(bench.keys(PREFIX)).isEmpty();

        var before = Workbench.numbered(PREFIX, 20_001, "x".repeat(850));
        prepare(before, Map.of());
        var undo = newUndoFile();
        var imported = bench.succeed(importCommand(undo) + " --batches");
        assertThat(bench.keys(PREFIX)).isEmpty();
        assertThat(Files.size(bench.file(undo))).isGreaterThan(16 << 20);
        assertThat(bench.rollBack(imported, "").code()).isZero();
        assertThat(bench.keys(PREFIX).equals(before)).isTrue();
        assertThat(bench.succeed("export --prefix /p/ --output @large.json").err())
                .contains("Exported 20001 keys", "Warning: diff and import refuse");
        bench.refuse("diff @large.json", 3, "larger than 16 MiB");
    }
}

package dev.cetera.lab.interop.recipes;

import static dev.cetera.lab.interop.recipes.Contest.OBJECT;
import static dev.cetera.lab.interop.recipes.Contest.TIMEOUT;
import static dev.cetera.lab.interop.recipes.Contest.assertBlocks;
import static dev.cetera.lab.interop.recipes.Contest.assertEnds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.KeyValue;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.concurrency.Election;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// etcd's Go recipes and `etcdctl` contend with ours. Each schedule runs with Go alone, Java alone and both mixes,
/// of which one is at Cetera and the others at etcd. It must keep the recipe's promise, and write the same events as Go
/// alone, with these exceptions:
///
/// - Unique key names are not compared. Go takes its session's lease or the time. Java takes the acquisition's lease,
///   so that it never adopts a restored key, and a UUID for a queue's item, which needs no retry.
/// - Go's leasing client applies a put twice if no client owns the key. Java's applies it once.
@Tag("interop")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GoRecipesInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member etcd;
    private Member cetera;
    private Processes processes;
    private String goRecipes;
    private String etcdctl;

    /// The languages of the even and the odd actors.
    private enum Mix {
        GO_GO,
        GO_JAVA,
        JAVA_GO,
        JAVA_JAVA
    }

    private interface Schedule {
        void run(Contest contest) throws Exception;
    }

    @BeforeAll
    void startMembers() throws Exception {
        goRecipes = ReferencePrograms.path("go-recipes", "go-recipes").toString();
        etcdctl = ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString();
        etcd = scope.closing(Member.create(scope.directory(), "etcd")).start(Program.etcd("3.7"), "--unsafe-no-fsync");
        cetera = scope.closing(Member.create(scope.directory(), "cetera"))
                .start(Program.underTest(), "--unsafe-no-fsync");
        processes = scope.closing(new Processes(scope.directory()));
    }

    private Process launch(List<String> command) throws IOException {
        var name = "client-" + processes.byName().size();
        return processes.start(
                name, new Program(name, command, Map.of("CETERA_BUILD", "never")), ProcessBuilder.Redirect.PIPE);
    }

    private Recipes recipes(Member member, boolean isGo) throws IOException {
        return isGo
                ? new RecipesProcess(launch(List.of(goRecipes, member.endpoint())))
                : new JavaRecipes(member.endpoint());
    }

    private void withEachMix(Schedule schedule) throws Exception {
        for (var mix : Mix.values()) {
            var member = mix == Mix.JAVA_GO ? cetera : etcd;
            try (var contest = new Contest(
                    member,
                    recipes(member, mix.name().startsWith("GO")),
                    recipes(member, mix.name().endsWith("GO")))) {
                schedule.run(contest);
            } catch (AssertionError e) {
                throw new AssertionError(mix + ": " + e.getMessage(), e);
            }
        }
    }

    private void compareMixes(Schedule schedule) throws Exception {
        compareMixes(schedule, UnaryOperator.identity());
    }

    private void compareMixes(Schedule schedule, UnaryOperator<List<String>> withoutExceptions) throws Exception {
        var histories = new ArrayList<List<String>>();
        withEachMix(contest -> {
            schedule.run(contest);
            histories.add(withoutExceptions.apply(contest.events()));
            assertThat(histories.getLast()).as("events").isNotEmpty().isEqualTo(histories.getFirst());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "campaign", "read-lock write-lock"})
    void locksAreExclusiveAndGrantedInOrder(String operations) {
        Seeds.forEach(
                1,
                seed -> compareMixes(
                        contest -> new LockSchedule(contest, seed).run(List.of(operations.split(" ")), true)));
    }

    /// Runs a schedule with Go's actors and a coordinator, at etcd and at Cetera.
    private void withCoordinator(CoordinatorSchedule schedule) throws Exception {
        for (var member : List.of(etcd, cetera)) {
            try (var contest = new Contest(member, recipes(member, true), recipes(member, true));
                    var coordinator = Coordinator.of(contest.client)) {
                schedule.run(contest, coordinator);
            }
        }
    }

    private interface CoordinatorSchedule {
        void run(Contest contest, Coordinator coordinator) throws Exception;
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // a failed schedule closes its coordinator
    void goSharesALockAndASemaphoreWithACoordinator() throws Exception {
        withCoordinator((contest, coordinator) -> {
            var lock = coordinator.lock(OBJECT);
            var semaphore = coordinator.semaphore(OBJECT, 3);
            lock.lock();
            var waiter = contest.join(0, "lock", "");
            assertBlocks(waiter.result());
            lock.unlock();
            assertEnds(waiter.result());
            assertThat(lock.tryLock()).isFalse();
            assertThat(semaphore.tryAcquire(Duration.ZERO)).isEmpty();
            contest.run(0, "release", "");
            try (var _ = semaphore.acquire();
                    var _ = semaphore.acquire()) {
                waiter = contest.join(1, "lock", "");
                assertBlocks(waiter.result());
            }
            assertEnds(waiter.result());
        });
    }

    @Test
    void goSharesAnElectionWithALatch() throws Exception {
        withCoordinator((contest, coordinator) -> {
            contest.run(0, "campaign", "go");
            var latch = coordinator.leader(OBJECT, Value.of("java"));
            contest.awaitKeys(2);
            assertThat(latch.await(Duration.ofMillis(200))).isFalse();
            var standby = contest.join(1, "campaign", "go again");
            contest.run(0, "release", "");
            assertThat(latch.await(TIMEOUT)).isTrue();
            assertBlocks(standby.result());
            latch.resign();
            assertEnds(standby.result());
            assertThat(latch.isLeader()).isFalse();
            contest.run(1, "release", "");
            assertThat(latch.await(TIMEOUT)).isTrue();
        });
    }

    @Test
    void writerWaitsForEveryReaderThatHasWaited() throws Exception {
        compareMixes(contest -> {
            contest.run(0, "write-lock", "");
            var readers = List.of(contest.join(1, "read-lock", ""), contest.join(3, "read-lock", ""));
            var writer = contest.join(2, "write-lock", "");
            contest.run(0, "release", "");
            readers.forEach(reader -> assertEnds(reader.result()));
            contest.run(3, "release", "");
            assertBlocks(writer.result());
            contest.run(1, "release", "");
            assertEnds(writer.result());
        });
    }

    @Test
    void eachLeaderAndProclamationIsAnnouncedOnce() throws Exception {
        compareMixes(contest -> {
            var announced = new CopyOnWriteArrayList<KeyValue>();
            contest.run(0, "campaign", "first");
            try (var _ = new Election(OBJECT).observe(contest.client, announced::add)) {
                var standby = contest.join(1, "campaign", "second");
                contest.run(0, "release", "");
                assertEnds(standby.result());
                Await.await("the standby is announced", TIMEOUT, () -> announced.size() == 2);
                contest.run(1, "proclaim", "second");
                Await.await("the same value is announced", TIMEOUT, () -> announced.size() == 3);
                assertThat(announced).extracting(KeyValue::version).containsExactly(1L, 1L, 2L);
            }
        });
    }

    @Test
    void barrierThatIsHeldAgainReleasesItsWaiters() throws Exception {
        compareMixes(contest -> {
            contest.run(0, "hold", "");
            for (int round = 0; round < 2; round++) {
                contest.awaitWatchers(0);
                var waits = IntStream.range(0, 20)
                        .mapToObj(actor -> contest.start(actor, "await", ""))
                        .toList();
                contest.awaitWatchers(waits.size());
                assertThat(waits).noneMatch(CompletableFuture::isDone);
                contest.run(round, "release-and-hold", "");
                waits.forEach(Contest::assertEnds);
            }
        });
    }

    @Test
    void doubleBarrierIsEnteredAndLeftTogether() {
        Seeds.forEach(
                1,
                seed -> compareMixes(contest -> {
                    contest.run(contest.join(9, "enter", "3").actor(), "give-up", "");
                    contest.awaitKeys(0);
                    enterTogether(contest, 0).forEach(contest::revokeLease); // the ready key remains
                    var group = enterTogether(contest, 3);
                    var oldest = group.getFirst();
                    Collections.shuffle(group, new Random(seed));
                    contest.underNoSpace(() -> {
                        var departures = new ArrayList<CompletableFuture<String>>();
                        int keyCount = group.size();
                        for (var waiter : group) {
                            contest.awaitKeys(keyCount);
                            assertThat(departures).noneMatch(CompletableFuture::isDone);
                            departures.add(contest.start(waiter.actor(), "release", ""));
                            keyCount -= waiter.equals(oldest) ? 0 : 1;
                        }
                        departures.forEach(Contest::assertEnds);
                    });
                }));
    }

    private static List<Contest.Waiter> enterTogether(Contest contest, int firstActor) {
        var group = new ArrayList<Contest.Waiter>();
        for (int i = 0; i < 3; i++) {
            assertThat(group).noneMatch(waiter -> waiter.result().isDone());
            group.add(contest.join(firstActor + i, "enter", "3"));
        }
        group.forEach(waiter -> assertEnds(waiter.result()));
        return group;
    }

    /// An item's first digit is its priority.
    @ParameterizedTest
    @ValueSource(strings = {"", "priority-"})
    void queueDeliversInOrder(String kind) {
        Seeds.forEach(
                1,
                seed -> compareMixes(contest -> {
                    var random = new Random(seed);
                    var items = IntStream.range(0, 10)
                            .mapToObj(i -> random.nextInt(3) + "-" + i)
                            .toList();
                    items.forEach(item -> contest.run(random.nextInt(2), kind + "enqueue", item));
                    var expected =
                            kind.isEmpty() ? items : items.stream().sorted().toList();
                    contest.underNoSpace(() ->
                            expected.forEach(item -> assertThat(contest.call(random.nextInt(2), kind + "dequeue"))
                                    .isEqualTo(item)));
                }));
    }

    @Test
    void goContinuesAfterTheItemOfAProducerThatMayNotWriteTheMarker() throws Exception {
        try (var contest = new Contest(etcd, recipes(etcd, true), recipes(etcd, false))) {
            contest.client.kv().put(Contest.OBJECT + "/00001/0000000000000007+", "1-first");
            contest.run(0, "priority-enqueue", "1-second");
            assertThat(contest.call(0, "priority-dequeue")).isEqualTo("1-first");
            assertThat(contest.call(0, "priority-dequeue")).isEqualTo("1-second");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "priority-"})
    void queueDeliversEachOfConcurrentItemsOnce(String kind) throws Exception {
        withEachMix(contest -> {
            var items = IntStream.range(0, 16).mapToObj(i -> "1-" + i).toList();
            contest.awaitWatchers(0);
            var consumers = IntStream.range(0, items.size())
                    .mapToObj(i -> contest.start(i, kind + "dequeue", ""))
                    .toList();
            contest.awaitWatchers(items.size());
            var producers = IntStream.range(0, items.size())
                    .mapToObj(i -> contest.start(i, kind + "enqueue", items.get(i)))
                    .toList();
            producers.forEach(Contest::assertEnds);
            consumers.forEach(Contest::assertEnds);
            assertThat(consumers.stream().map(CompletableFuture::join)).containsExactlyInAnyOrderElementsOf(items);
        });
    }

    @Test
    void stmLosesNoUpdate() throws Exception {
        compareMixes(contest -> {
            var updates = IntStream.range(0, 16)
                    .mapToObj(actor -> contest.start(actor, "append", "x"))
                    .toList();
            updates.forEach(Contest::assertEnds);
            assertThat(contest.client
                            .kv()
                            .get(OBJECT)
                            .first()
                            .orElseThrow()
                            .value()
                            .string())
                    .hasSize(updates.size());
        });
    }

    /// Each round has a new owner, because the time decides when an earlier one caches the key again.
    @Test
    void leasingCacheIsNeverStale() throws Exception {
        compareMixes(
                contest -> {
                    contest.run(0, "cached-put", "0");
                    for (int owner = 0; owner < 4; owner++) {
                        assertThat(contest.call(owner, "cached-get")).isEqualTo("" + owner);
                        contest.awaitKeys(1);
                        for (int earlier = 0; earlier < owner; earlier++) {
                            assertThat(contest.call(earlier, "cached-get")).isEqualTo("" + owner);
                        }
                        contest.run(owner, "cached-put", "own");
                        assertThat(contest.call(owner, "cached-get")).isEqualTo("own");
                        contest.run(owner + 1, "cached-put", "" + (owner + 1));
                    }
                },
                events -> IntStream.range(0, events.size())
                        .filter(i -> i == 0
                                || !events.get(i).startsWith("PUT " + OBJECT + "=")
                                || !events.get(i).equals(events.get(i - 1)))
                        .mapToObj(events::get)
                        .toList());
    }

    /// A running `etcdctl` or `ceteractl`, and its first line of output.
    private record Command(Process process, CompletableFuture<String> output) implements AutoCloseable {
        void stop() {
            process.toHandle().destroy();
            assertEnds(process.onExit());
        }

        @Override
        public void close() {
            process.toHandle().destroyForcibly();
        }
    }

    /// Starts the command of actor 0 or 1, and waits until it has created its key.
    private Command command(Contest contest, int actor, String... arguments) throws IOException {
        var program = contest.isJava(actor)
                ? Program.repository().resolve("bin/ceteractl").toString()
                : etcdctl;
        var line = new ArrayList<>(List.of(
                program, "--endpoints=" + contest.member.endpoint(), "--dial-timeout=30s", "--command-timeout=30s"));
        line.addAll(List.of(arguments));
        var process = launch(line);
        contest.awaitKeys(actor + 1);
        return new Command(
                process,
                CompletableFuture.supplyAsync(
                        () -> process.inputReader().lines().findFirst().orElseThrow(),
                        task -> Thread.ofPlatform().daemon().start(task)));
    }

    @Test
    void lockCommandPassesTheRevisionOfItsAcquisition() throws Exception {
        compareMixes(contest -> {
            try (var holder = command(contest, 0, "lock", "--ttl=60", OBJECT);
                    var next = command(contest, 1, "lock", "--ttl=60", OBJECT, "printenv", "ETCD_LOCK_REV")) {
                assertEnds(holder.output());
                long lastWrite =
                        contest.client.kv().put("balance", "40").header().revision();
                holder.stop();
                assertThat(next.output()).succeedsWithin(TIMEOUT).isEqualTo(Long.toString(lastWrite + 1));
                assertEnds(next.process().onExit());
            }
        });
    }

    @Test
    void electCommandTakesOverUnderNoSpace() throws Exception {
        compareMixes(contest -> {
            try (var leader = command(contest, 0, "elect", OBJECT, "first");
                    var standby = command(contest, 1, "elect", OBJECT, "second")) {
                assertEnds(leader.output());
                contest.underNoSpace(() -> {
                    assertThat(standby.output()).isNotDone();
                    leader.stop();
                    assertEnds(standby.output());
                    standby.stop();
                });
            }
        });
    }
}

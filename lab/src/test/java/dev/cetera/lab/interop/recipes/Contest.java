package dev.cetera.lab.interop.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.Header;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Maintenance;
import dev.cetera.client.WatchOption;
import dev.cetera.lab.cluster.Member;
import dev.cetera.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// One run of a schedule: actors with even and odd numbers, of possibly different implementations, use one object.
/// The member must serve nothing else meanwhile. Confined to the test's thread.
final class Contest implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final String OBJECT = "object";

    /// How long an operation that must block gets to end wrongly.
    private static final Duration BLOCKED_TIME = Duration.ofMillis(200);

    private static final Pattern UNIQUE_NAME = Pattern.compile("(?<=/)(?!0{8})[-0-9a-f]{10,}$");

    final Member member;
    final Client client;
    private final List<Recipes> implementations;
    private final Header start;

    /// An actor's key, and the operation that has created it.
    record Waiter(int actor, String operation, KeyValue key, CompletableFuture<String> result) {}

    Contest(Member member, Recipes even, Recipes odd) {
        this.member = member;
        implementations = List.of(even, odd);
        client = Client.connect(member.endpoint());
        start = client.kv().delete(KeyRange.all()).header();
    }

    boolean isJava(int actor) {
        return implementations.get(actor % 2) instanceof JavaRecipes;
    }

    CompletableFuture<String> start(int actor, String operation, String argument) {
        return implementations.get(actor % 2).start(actor, operation, OBJECT, argument);
    }

    void run(int actor, String operation, String argument) {
        assertEnds(start(actor, operation, argument));
    }

    String call(int actor, String operation) {
        var result = start(actor, operation, "");
        assertEnds(result);
        return result.join();
    }

    static void assertEnds(CompletableFuture<?> operation) {
        assertThat(operation).succeedsWithin(TIMEOUT);
    }

    static void assertBlocks(CompletableFuture<?> operation) {
        assertThat(operation).failsWithin(BLOCKED_TIME).withThrowableOfType(TimeoutException.class);
    }

    /// Starts an operation, and waits until it has created its key.
    Waiter join(int actor, String operation, String argument) {
        int count = leasedKeys().size();
        var result = start(actor, operation, argument);
        awaitKeys(count + 1);
        return new Waiter(actor, operation, leasedKeys().getLast(), result);
    }

    void revokeLease(Waiter waiter) {
        client.lease().revoke(waiter.key().lease());
    }

    private List<KeyValue> leasedKeys() {
        return client.kv().get(KeyRange.all()).kvs().stream()
                .filter(kv -> kv.lease() != 0)
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .toList();
    }

    void awaitKeys(int count) {
        Await.await(
                count + " participants have a key", TIMEOUT, () -> leasedKeys().size() == count);
    }

    void awaitWatchers(int count) {
        Await.await(
                "the member has " + count + " watchers",
                TIMEOUT,
                () -> member.get("/metrics")
                        .body()
                        .lines()
                        .anyMatch(("etcd_debugging_mvcc_watcher_total " + count)::equals));
    }

    void underNoSpace(Runnable steps) {
        var alarm = new Maintenance.Alarm(start.memberId(), Maintenance.AlarmKind.NO_SPACE);
        client.maintenance().raise(alarm);
        try {
            assertThatThrownBy(() -> client.kv().put("refused", "")).hasMessageContaining("space exceeded");
            steps.run();
        } finally {
            client.maintenance().disarm(alarm);
        }
    }

    /// Returns all puts and deletes so far, with unique names replaced by numbers.
    List<String> events() {
        long endRevision = client.kv().put("end", "").header().revision();
        var names = new HashMap<String, String>();
        var lines = new ArrayList<String>();
        try (var watch =
                client.watch().open(KeyRange.all(), WatchOption.DEFAULTS.withStartRevision(start.revision() + 1))) {
            while (true) {
                for (var event : watch.poll(TIMEOUT).orElseThrow().events()) {
                    if (event.revision() == endRevision) {
                        return lines;
                    }
                    var key = UNIQUE_NAME
                            .matcher(event.key().string())
                            .replaceAll(name -> names.computeIfAbsent(name.group(), _ -> "#" + names.size()));
                    lines.add(event.kind() + " " + key + "="
                            + event.kv().value().string() + (event.kv().lease() == 0 ? "" : " leased"));
                }
            }
        }
    }

    @Override
    public void close() {
        implementations.forEach(Recipes::close);
        client.close();
    }
}

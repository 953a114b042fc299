package dev.cetera.lab.interop.v2;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What etcd's guide for the upgrade from 3.2 says about v2 data.
@Tag("interop")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class V2UpgradeInteropTest {
    private static final int LARGE_VALUES = 110;
    private static final String LARGE_VALUE = "x".repeat(500_000);
    private static final String LIST_ALL_PATH = "/v2/keys?recursive=true&sorted=true&quorum=true";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @AutoClose
    private final V2Http http = new V2Http();

    @Test
    void keysSurviveARollingUpgradeUnderV2Load() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3, "--snapshot-count=50"))
                .start(Collections.nCopies(3, Program.etcd("3.2")));
        var members = List.copyOf(cluster.members());
        put(members.getFirst(), "/v2/auth/users/root", "{\"user\":\"root\",\"password\":\"p\"}");
        put(members.getFirst(), "/v2/auth/enable", "");
        var acknowledged = new ConcurrentHashMap<String, Long>();
        var running = new AtomicBoolean(true);
        var writer = new FutureTask<>(() -> write(members, acknowledged, running));
        Thread.ofPlatform().daemon().start(writer);
        try {
            for (var member : members) {
                awaitMore(cluster, acknowledged, writer);
                member.terminate();
                member.start(Program.underTest());
                // Each kind of member must expire keys for the other.
                cluster.eventually("a key with a TTL is written", () -> {
                    put(members.getLast(), "/v2/keys/expiring", "ttl=1");
                    return true;
                });
                cluster.eventually(
                        "it expires",
                        () -> member.get("/v2/keys/expiring?quorum=true").statusCode() == 404);
            }
            awaitMore(cluster, acknowledged, writer);
        } finally {
            running.set(false);
        }
        assertThat(writer.get()).isGreaterThanOrEqualTo(acknowledged.size());

        for (var member : members) {
            var storedIndexes = new TreeMap<String, Long>();
            for (var child :
                    node(member.get("/v2/keys/load?quorum=true").body()).getAsJsonArray("nodes")) {
                var file = child.getAsJsonObject();
                storedIndexes.put(
                        file.get("value").getAsString(),
                        file.get("modifiedIndex").getAsLong());
            }
            assertThat(storedIndexes).as(member.name()).containsAllEntriesOf(acknowledged);
            var login = V2Http.request(member, "GET", "/v2/auth/users/root", "")
                    .header("Authorization", "Basic cm9vdDpw"); // root:p
            assertThat(http.client
                            .send(login.build(), BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(200);
            assertThat(member.get("/v2/auth/users/root").statusCode()).isEqualTo(401);
        }
        var leader = cluster.leader();
        var stats =
                JsonParser.parseString(leader.get("/v2/stats/leader").body()).getAsJsonObject();
        assertThat(stats.getAsJsonObject("followers").asMap().values())
                .hasSize(2)
                .allMatch(follower -> follower.getAsJsonObject()
                                .getAsJsonObject("counts")
                                .get("success")
                                .getAsLong()
                        > 0);
        var follower = cluster.membersExcept(leader).getFirst();
        assertThat(follower.get("/v2/stats/leader").statusCode()).isEqualTo(403);
        assertThat(follower.get("/v2/stats/self").body())
                .containsPattern("StateFollower.*\"recvAppendRequestCnt\":[1-9]");
    }

    /// Creates one key after the other at the members in turn, and returns the number of attempts.
    private int write(List<Member> members, Map<String, Long> acknowledged, AtomicBoolean running)
            throws InterruptedException {
        int attempts = 0;
        while (running.get()) {
            var value = Integer.toString(++attempts);
            try {
                var member = members.get(attempts % members.size());
                var response = http.send(member, "PUT", "/v2/keys/load/" + value, "prevExist=false&value=" + value);
                assertThat(response.statusCode()).as(response.body()).isIn(201, 500);
                if (response.statusCode() == 201) {
                    acknowledged.put(value, V2Http.index(response));
                }
            } catch (IOException _) {
                // The member is being replaced, and the outcome is unknown.
            }
        }
        return attempts;
    }

    private static void awaitMore(Cluster cluster, Map<String, Long> acknowledged, FutureTask<?> writer) {
        int target = acknowledged.size() + 60;
        cluster.eventually("more v2 writes are acknowledged", () -> writer.isDone() || acknowledged.size() >= target);
    }

    /// Cetera receives the data as a snapshot from etcd 3.2, loads it from etcd's files, and sends it to etcd 3.3.
    @Test
    @Tag("release")
    void membersCatchUpWithMoreThan50MegabytesOfV2Data() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1, "--snapshot-count=5200"))
                .start(List.of(Program.etcd("3.2")));
        var first = cluster.member(0);
        for (int i = 0; i < LARGE_VALUES; i++) {
            put(first, "/v2/keys/large/" + i + "?noValueOnSuccess=true", "value=" + i + LARGE_VALUE);
        }
        // etcd keeps 5,000 entries behind a snapshot.
        var smallPut = PutRequest.newBuilder().setKey(copyFromUtf8("k")).build();
        cluster.connection(first).putAll(5_200, _ -> smallPut);
        cluster.eventually("the log is compacted", () -> first.logFrom(0).contains("compacted raft log at"));
        var expected = first.get(LIST_ALL_PATH).body();
        assertThat(expected.length()).isGreaterThan(50 << 20);

        var second = cluster.add("m2", first);
        catchUp(second, Program.underTest(), expected, "from a snapshot of etcd 3.2");
        assertThat(second.logFrom(0)).contains("finished applying incoming snapshot");

        first.terminate();
        catchUp(first, Program.underTest(), expected, "from the files of etcd 3.2");

        var third = cluster.add("m3", first);
        catchUp(third, Program.etcd("3.3"), expected, "from a snapshot of Cetera");
        assertThat(third.logFrom(0)).contains("finished applying incoming snapshot");
    }

    private static void catchUp(Member member, Program program, String expected, String source) throws Exception {
        long startNanos = System.nanoTime();
        member.launch(program);
        member.awaitHealthy(Duration.ofMinutes(2));
        System.out.printf(
                "%s caught up %s in %.1f s%n", program.name(), source, (System.nanoTime() - startNanos) / 1e9);
        // Not isEqualTo, which would print both.
        assertThat(member.get(LIST_ALL_PATH).body().equals(expected))
                .as("all keys, %s", source)
                .isTrue();
    }

    private void put(Member member, String target, String body) throws IOException, InterruptedException {
        var response = http.send(member, "PUT", target, body);
        assertThat(response.statusCode()).as(response.body()).isIn(200, 201);
    }

    private static JsonObject node(String event) {
        return JsonParser.parseString(event).getAsJsonObject().getAsJsonObject("node");
    }
}

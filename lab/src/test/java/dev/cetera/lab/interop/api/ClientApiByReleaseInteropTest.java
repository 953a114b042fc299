package dev.cetera.lab.interop.api;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.TextFormat;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Sends the same requests to a Go etcd and to Cetera at the same release, and compares the responses.
@Tag("interop")
class ClientApiByReleaseInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// Fields whose values differ between any two members; only their presence is compared.
    private static final Set<String> MEMBER_SPECIFIC_FIELDS = Set.of(
            "cluster_id",
            "member_id",
            "raft_term",
            "ID",
            "name",
            "peerURLs",
            "clientURLs",
            "leader",
            "dbSize",
            "dbSizeInUse",
            "raftIndex",
            "raftTerm",
            "raftAppliedIndex",
            "token");

    /// One request per line: caller (`-` for none), method, path, body. A successful login stores the user's token.
    private static final String REQUESTS = """
            - GET /version
            - GET /health
            - GET /health?serializable=true
            - POST /health
            - GET /livez
            - GET /livez?verbose
            - GET /livez/serializable_read
            - GET /livez/linearizable_read
            - GET /readyz?verbose
            - GET /readyz?verbose&exclude=linearizable_read&exclude=unknown
            - GET /readyz/non_learner?verbose&exclude=non_learner
            - POST /readyz/data_corruption
            - POST /v3/kv/put {"key":"YQ==","value":"MQ=="}
            - POST /v3beta/kv/put {"key":"Yg==","value":"Mg=="}
            - POST /v3/kv/put {"key":"YQ==","value":"Mw=="}
            - POST /v3/kv/put {}
            - POST /v3beta/kv/put
            - POST /v3/kv/put {"key":"YQ==","lease":9}
            - POST /v3/kv/range {"key":"YQ"}
            - POST /v3/kv/range {"key":"-_8="}
            - POST /v3/kv/range {"key":"YWFh\\n"}
            - POST /v3/kv/range {"key":"YQ==","sort_order":"DESCEND"}
            - POST /v3/kv/range {"key":"YQ==","sort_order":2}
            - POST /v3/kv/range {"key":"YQ==","sort_order":null}
            - POST /v3/kv/range {"key":"YQ==","revision":99}
            - POST /v3/nothing {}
            - GET /v3/kv/range
            - POST /v3/lease/grant {"ID":7,"TTL":600}
            - POST /v3beta/lease/grant {"ID":7,"TTL":600}
            - POST /v3/lease/keepalive {"ID":7}
            - POST /v3/lease/revoke {"ID":7}
            - POST /v3/maintenance/status {}
            - POST /v3/maintenance/hashkv {}
            - POST /v3/maintenance/hashkv {"revision":3}
            - POST /v3/maintenance/hashkv {"revision":99}
            - POST /v3/kv/compaction {"revision":3,"physical":true}
            - POST /v3/maintenance/hashkv {"revision":2}
            - POST /v3/maintenance/hashkv {"revision":4}
            - POST /v3/maintenance/downgrade {"version":"x"}
            - POST /v3/maintenance/downgrade {"version":"3.1"}
            - POST /v3/maintenance/defragment {}
            - POST /v3/cluster/member/list {"linearizable":true}
            - POST /v3/watch {"create_request":{"key":"YQ==","start_revision":-1}}
            - POST /v3/maintenance/alarm {"action":"ACTIVATE","memberID":1}
            - POST /v3/maintenance/alarm {"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}
            - GET /health
            - GET /health?exclude=NOSPACE
            - GET /readyz
            - POST /v3/kv/txn {"success":[{"request_txn":{"success":[{"request_put":{"key":"YQ=="}}]}}]}
            - POST /v3/maintenance/alarm {"action":"DEACTIVATE","memberID":1,"alarm":"NOSPACE"}
            - POST /v3/maintenance/alarm {"action":"ACTIVATE","memberID":1,"alarm":"CORRUPT"}
            - GET /health
            - GET /readyz/data_corruption
            - POST /v3/maintenance/alarm {"action":"DEACTIVATE","memberID":1,"alarm":"CORRUPT"}
            - POST /v3/auth/status {}
            - POST /v3/auth/user/add {"name":"root","password":"pw"}
            - POST /v3/auth/user/add {"name":"user","password":"pw"}
            - POST /v3/auth/user/add {"name":"none","options":{"no_password":true}}
            - POST /v3/auth/user/add {"name":"long","password":"LONG"}
            - POST /v3/auth/user/add {"name":"empty","password":"pw"}
            - POST /v3/auth/user/changepw {"name":"empty"}
            - POST /v3/auth/user/changepw {"name":"empty","hashedPassword":"?"}
            - POST /v3/auth/user/changepw {"name":"none","password":"pw"}
            - POST /v3/auth/role/add {"name":"root"}
            - POST /v3/auth/role/get {"role":"root"}
            - POST /v3/auth/role/grant {"name":"root","perm":{"key":"Yg==","range_end":"YQ=="}}
            - POST /v3/auth/user/grant {"user":"root","role":"root"}
            - POST /v3/auth/enable {}
            - POST /v3/auth/authenticate {"name":"none","password":"pw"}
            - POST /v3/auth/authenticate {"name":"empty"}
            root POST /v3/auth/authenticate {"name":"root","password":"pw"}
            user POST /v3/auth/authenticate {"name":"user","password":"pw"}
            - POST /v3/auth/status {}
            user POST /v3/auth/status {}
            root POST /v3/auth/status {}
            - POST /v3/maintenance/status {}
            user POST /v3/maintenance/status {}
            invalid POST /v3/maintenance/status {}
            - POST /v3/cluster/member/list {}
            user POST /v3/cluster/member/list {}
            - POST /v3/maintenance/alarm {}
            user POST /v3/maintenance/alarm {}
            invalid POST /v3/maintenance/alarm {}
            user POST /v3/maintenance/alarm {"action":"DEACTIVATE","memberID":1,"alarm":"NOSPACE"}
            - POST /v3/maintenance/hashkv {}
            user POST /v3/maintenance/defragment {}
            invalid POST /v3/maintenance/hash {}
            user POST /v3/maintenance/snapshot {}
            user POST /v3/maintenance/downgrade {"version":"3.1"}
            - POST /v3/watch {"create_request":{"key":"YQ=="}}
            user POST /v3/watch {"create_request":{"key":"YQ=="}}
            invalid POST /v3/watch {"create_request":{"key":"YQ=="}}
            user POST /v3/kv/txn {"success":[{"request_txn":{"success":[{"request_put":{"key":"YQ=="}}]}}]}
            - GET /health
            - GET /readyz
            root POST /v3/auth/disable {}
            """.replace("LONG", "x".repeat(73));

    /// Of RangeStream, in protobuf's text format.
    private static final List<String> RANGE_STREAM_REQUESTS = List.of(
            "key: 'k' range_end: 'l'",
            "key: 'k' range_end: 'l' limit: 15 keys_only: true",
            "key: 'k' range_end: 'l' count_only: true",
            "key: 'k' range_end: 'l' revision: 9",
            "key: 'k' range_end: 'l' revision: 2",
            "key: 'k' range_end: 'l' sort_order: DESCEND",
            "key: 'k' range_end: 'l' min_mod_revision: 1",
            "key: 'x'",
            "");

    /// Series that have the same value in both programs after the table.
    private static final String COMPARED_METRICS =
            "etcd_(debugging_lease_(granted_total|renewed_total|revoked_total|ttl_total_sum)|disk_defrag_inflight|server_healthcheck.*readyz|server_apply_duration_seconds_count.op=.LeaseGrant).*";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.5", "3.6"})
    void responsesMatchGoEtcdOfTheSameRelease(String release) throws Exception {
        var etcd = scope.closing(Member.create(scope.directory(), "etcd"));
        var cetera = scope.closing(Member.create(scope.directory(), "cetera"));
        etcd.launch(Program.etcd(release));
        cetera.start(Program.underTest(), "--initial-cluster-release=" + release);
        etcd.awaitHealthy(TIMEOUT);
        var expected = transcript(etcd, release);
        var actual = transcript(cetera, release);
        var differences = new ArrayList<String>();
        for (int i = 0; i < expected.size(); i++) {
            if (!expected.get(i).equals(actual.get(i))) {
                differences.add("\netcd:   " + expected.get(i) + "\ncetera: " + actual.get(i));
            }
        }
        assertThat(differences).isEmpty();
    }

    private static List<String> transcript(Member member, String release) throws Exception {
        // Go sets the cluster version, and then the storage version, after it has begun to serve.
        Await.await("the cluster and storage versions", TIMEOUT, () -> {
            var versions = member.get("/version").body();
            return versions.endsWith("\"" + release + ".0\"}");
        });
        var lines = new ArrayList<String>();
        var tokens = new HashMap<>(Map.of("invalid", "invalid.1"));
        for (var row : REQUESTS.lines().toList()) {
            lines.add(row + " -> " + send(member, row.split(" ", 4), tokens));
        }
        for (var request : List.of("POST //v3/kv/put?a=b", "GET /v3//kv/range", "GET //version", "GET /v3")) {
            lines.add(request + " -> " + redirect(member, request));
        }
        var metrics = member.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.matches(COMPARED_METRICS))
                .sorted()
                .toList();
        assertThat(metrics).hasSizeGreaterThan(10);
        lines.add(String.join("\n", metrics));
        try (var connection = new RawConnection(member)) {
            callGrpc(connection, release, lines);
        }
        return lines;
    }

    /// Returns the status, target and body of the response to a request without a body.
    private static List<String> redirect(Member member, String request) throws IOException {
        var endpoint = URI.create(member.endpoint());
        try (var socket = new Socket(endpoint.getHost(), endpoint.getPort())) {
            var head = request + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.matches("(HTTP/|Location:|<a ).*"))
                    .toList();
        }
    }

    private static void callGrpc(RawConnection connection, String release, List<String> lines) throws Exception {
        var health = HealthGrpc.newBlockingStub(connection.channel()).withDeadlineAfter(TIMEOUT.toSeconds(), SECONDS);
        for (var service : List.of("", "other")) {
            lines.add(outcome(() -> health.check(
                    HealthCheckRequest.newBuilder().setService(service).build())));
        }
        lines.add(outcome(() -> {
            var versions = new ArrayList<String>();
            connection
                    .maintenance(TIMEOUT)
                    .snapshot(SnapshotRequest.getDefaultInstance())
                    .forEachRemaining(chunk -> versions.add(chunk.getVersion()));
            return "snapshot versions " + Set.copyOf(versions);
        }));
        if (release.equals("3.7")) {
            KVGrpc.KVBlockingStub kv = connection.kv(TIMEOUT);
            for (int i = 0; i < 25; i++) {
                var _ = kv.put(
                        PutRequest.newBuilder().setKey(copyFromUtf8("k" + i)).build());
            }
            for (var text : RANGE_STREAM_REQUESTS) {
                lines.add(text + " -> "
                        + outcome(() -> mergeRangeStream(kv, TextFormat.parse(text, RangeRequest.class))));
            }
        }
    }

    /// The sizes of the chunks are each server's own choice.
    private static RangeResponse mergeRangeStream(KVGrpc.KVBlockingStub kv, RangeRequest request) {
        var response = RangeResponse.newBuilder();
        kv.rangeStream(request).forEachRemaining(chunk -> {
            assertThat(response.hasHeader() || response.getMore() || response.getCount() > 0)
                    .as("a chunk follows the last")
                    .isFalse();
            response.mergeFrom(chunk.getRangeResponse());
        });
        response.getHeaderBuilder().clearClusterId().clearMemberId().clearRaftTerm();
        return response.build();
    }

    private static String outcome(Callable<Object> call) throws Exception {
        try {
            return String.valueOf(call.call());
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + " " + e.getStatus().getDescription();
        }
    }

    private static String send(Member member, String[] row, Map<String, String> tokens) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(member.endpoint() + row[2]))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(TIMEOUT)
                .header("Accept", "*/*");
        var token = tokens.get(row[0]);
        if (token != null) {
            request.header("Authorization", token);
        }
        if (row[1].equals("POST")) {
            request.header("Content-Type", "application/json");
        }
        request.method(row[1], row.length > 3 ? BodyPublishers.ofString(row[3]) : BodyPublishers.noBody());
        String head;
        String body;
        try (var http = HttpClient.newHttpClient()) {
            var response = http.send(request.build(), BodyHandlers.ofInputStream());
            head = response.statusCode() + " " + response.headers().allValues("Content-Type") + " "
                    + response.headers().allValues("Trailer") + " ";
            try (var in = response.body()) {
                body = row[2].equals("/v3/watch")
                        ? new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine()
                        : new String(in.readAllBytes(), StandardCharsets.UTF_8);
            }
        }
        // This preamble depends on the Go version that has built etcd, and not on etcd's release.
        body = body.replace("json: cannot unmarshal string into Go value of type []uint8: illegal", "illegal");
        if (!body.startsWith("{")) {
            // The checks of a probe are listed in no fixed order.
            return head + List.of(body.split("\n", -1)).stream().sorted().collect(Collectors.joining("|"));
        }
        var json = JsonParser.parseString(body).getAsJsonObject();
        if (json.has("token")) {
            tokens.put(row[0], json.get("token").getAsString());
        }

        maskMemberSpecificFields(json);
        return head + json + (body.endsWith("\n") ? "|" : "");
    }

    private static void maskMemberSpecificFields(JsonElement json) {
        if (json instanceof JsonObject object) {
            for (var name : List.copyOf(object.keySet())) {
                if (MEMBER_SPECIFIC_FIELDS.contains(name)) {
                    object.addProperty(name, "*");
                }
                maskMemberSpecificFields(object.get(name));
            }
        } else if (json.isJsonArray()) {
            json.getAsJsonArray().forEach(ClientApiByReleaseInteropTest::maskMemberSpecificFields);
        }
    }
}

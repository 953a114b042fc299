package dev.cetera.embed;

import static dev.cetera.embed.Requests.asUser;
import static dev.cetera.embed.Requests.delete;
import static dev.cetera.embed.Requests.enableAuth;
import static dev.cetera.embed.Requests.get;
import static dev.cetera.embed.Requests.http;
import static dev.cetera.embed.Requests.nestedTxn;
import static dev.cetera.embed.Requests.put;
import static dev.cetera.embed.Requests.token;
import static dev.cetera.embed.Requests.withHeader;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `--audit-log-path` on a real member.
class AuditLogTest {
    @TempDir
    Path dir;

    private Path logFile() {
        return dir.resolve("logs/audit.log");
    }

    private RunningMember start(String... extraFlags) throws Exception {
        var flags =
                new ArrayList<>(List.of("--audit-log-path=" + logFile(), "--bcrypt-cost=4", "--election-timeout=500"));
        flags.addAll(List.of(extraFlags));
        return new RunningMember(dir.resolve("data"), flags.toArray(String[]::new));
    }

    /// Returns each line as JSON with single quotes, without the time and the address.
    private List<String> lines() throws IOException {
        return Files.readAllLines(logFile()).stream()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .map(AuditLogTest::normalize)
                .toList();
    }

    private static String normalize(JsonObject line) {
        assertThat(Instant.parse(line.remove("time").getAsString()))
                .isBetween(Instant.now().minusSeconds(600), Instant.now());
        var client = line.remove("client").getAsJsonObject();
        assertThat(client.get("address").getAsString()).matches("127\\.0\\.0\\.1:\\d+");
        return (client.has("user") ? client.get("user").getAsString() + " " : "")
                + line.toString().replace('"', '\'');
    }

    @Test
    void writesAdminCallsAndErrorsAreLoggedWithoutSecrets() throws Exception {
        String token;
        try (var member = start()) {
            enableAuth(member.channel(), "root");
            token = token(member.channel(), "root");
            var root = withHeader(member.channel(), "token", token);
            var kv = KVGrpc.newBlockingStub(root);
            var _ = kv.put(put("key", "the-value"));
            var _ = kv.range(get("key"));
            var _ = kv.txn(nestedTxn(put("a", "the-value")));
            var _ = kv.deleteRange(delete("a", "z"));
            MaintenanceGrpc.newBlockingStub(root)
                    .snapshot(SnapshotRequest.getDefaultInstance())
                    .forEachRemaining(_ -> {});
            var guest = KVGrpc.newBlockingStub(asUser(member.channel(), "guest"));
            assertThatThrownBy(() -> guest.range(get("key"))).hasMessageContaining("permission denied");
            var forgedTokenKv = KVGrpc.newBlockingStub(withHeader(member.channel(), "token", "forged"));
            assertThatThrownBy(() -> forgedTokenKv.put(put("key", "the-value")))
                    .hasMessageContaining("invalid auth token");
        }

        assertThat(Files.readString(logFile())).doesNotContain("the-value", Requests.PASSWORD, token, "forged");
        assertThat(lines())
                .containsExactly(
                        "{'operation':'UserAdd','request':{'name':'root'},'result':'OK','revision':1}",
                        "{'operation':'UserGrantRole','request':{'user':'root','role':'root'},'result':'OK','revision':1}",
                        "{'operation':'UserAdd','request':{'name':'guest'},'result':'OK','revision':1}",
                        "{'operation':'AuthEnable','request':{},'result':'OK','revision':1}",
                        "{'operation':'Authenticate','request':{'name':'root'},'result':'OK','revision':1}",
                        "root {'operation':'Put','key':'key','result':'OK','revision':2}",
                        "root {'operation':'Txn','succeeded':true,'operations':[{'operation':'Put','key':'a'}],'result':'OK','revision':3}",
                        "root {'operation':'DeleteRange','key':'a','range_end':'z','result':'OK','deleted':2,'revision':4}",
                        "root {'operation':'Snapshot','request':{},'result':'OK'}",
                        "{'operation':'Authenticate','request':{'name':'guest'},'result':'OK','revision':4}",
                        "guest {'operation':'Range','key':'key','result':'PERMISSION_DENIED','error':'etcdserver: permission denied'}",
                        "{'operation':'Put','result':'UNAUTHENTICATED','error':'etcdserver: invalid auth token'}");
    }

    @Test
    void concurrentWritesAreLoggedInTheOrderOfTheirRevisions() throws Exception {
        int puts = 600;
        try (var member = start()) {
            var kv = KVGrpc.newFutureStub(member.channel());
            var responses = new ArrayList<Future<?>>();
            for (int i = 0; i < puts; i++) {
                // Without the audit log, only the small responses would be left to the event loop.
                responses.add(kv.put(put("key", "v".repeat(5000)).toBuilder()
                        .setPrevKv(i % 2 == 0)
                        .build()));
            }
            for (var response : responses) {
                var _ = response.get();
            }
        }

        assertThat(Files.readAllLines(logFile()))
                .map(line -> JsonParser.parseString(line)
                        .getAsJsonObject()
                        .get("revision")
                        .getAsLong())
                .hasSize(puts)
                .isSorted();
    }

    @Test
    void keysAreEscapedAndHttpRequestsAreLogged() throws Exception {
        try (var member = start("--audit-log-reads")) {
            var key = bytes("é\n\"}\u001b").concat(ByteString.fromHex("ff"));
            var _ = KVGrpc.newBlockingStub(member.channel())
                    .range(get("").toBuilder().setKey(key).build());
            assertThat(http(member, "POST /v3beta/kv/put", "{\"key\":\"a2V5\"}"))
                    .contains("200 OK");
            assertThat(http(member, "PUT /v2/keys/old?value=the-value", "")).contains("201 Created");
        }

        var firstLine =
                JsonParser.parseString(Files.readAllLines(logFile()).getFirst()).getAsJsonObject();
        assertThat(firstLine.get("key").getAsString()).isEqualTo("é\\n\\\"}\\x1b\\xff");
        assertThat(lines())
                .hasSize(3)
                .endsWith(
                        "{'operation':'Put','key':'key','result':'OK','revision':2}",
                        "{'operation':'v2 PUT','path':'/v2/keys/old','result':'OK'}");
    }

    @Test
    void auditLogIsRotatedAtItsMaxSize() throws Exception {
        try (var member = start("--audit-log-reads", "--audit-log-maxsize=1", "--audit-log-maxbackup=1")) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            for (int i = 0; i < 650; i++) { // about 5 KB per line
                var _ = kv.range(
                        get("\0".repeat(1024)).toBuilder().setSerializable(true).build());
            }
        }

        try (var files = Files.list(dir.resolve("logs"))) {
            assertThat(files).hasSize(2).allMatch(file -> file.toFile().length() <= 1 << 20);
        }
    }
}

package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.console.ConsoleServer;
import dev.cetera.console.value.ByteText;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The console's guards and API, without a browser, against a member in this JVM.
class ConsoleServerTest {
    private static final String OK = "HTTP/1.1 200";
    private static final String FORBIDDEN = "HTTP/1.1 403";

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Client client;
    private static ConsoleApi readOnly;
    private static ConsoleApi writable;
    private static String hostHeader;
    private static String authHeader;

    @BeforeAll
    static void start() throws Exception {
        var member = SCOPE.closing(LocalMember.start(SCOPE.directory(), "--max-txn-ops=1000"));
        client = SCOPE.closing(Client.builder()
                .endpoints(member.endpoint())
                .maxReceiveBytes(ConsoleServer.MAX_RECEIVE_BYTES / 8)
                .connect());
        readOnly = SCOPE.closing(new ConsoleApi(client, false));
        writable = SCOPE.closing(new ConsoleApi(client, true));
        hostHeader = "Host: " + readOnly.url().getAuthority();
        authHeader = "Authorization: " + readOnly.authorization();
    }

    private static long put(String key, String value) {
        return client.kv().put(key, value).header().revision();
    }

    private static Value valueOf(String key) {
        return client.kv().get(key).first().orElseThrow().value();
    }

    @Test
    void theApiNeedsTheTokenOfThisConsole() throws Exception {
        assertThat(readOnly.url().getHost()).isEqualTo("127.0.0.1");
        assertThat(readOnly.sendRaw("GET /api/settings", hostHeader, authHeader))
                .startsWith(OK);
        assertThat(readOnly.sendRaw("GET /api/settings", hostHeader)).startsWith("HTTP/1.1 401");
        assertThat(readOnly.sendRaw("GET /api/settings", hostHeader, "Authorization: " + writable.authorization()))
                .startsWith("HTTP/1.1 401");
    }

    @Test
    void otherHostsAndOriginsAreRefused() throws Exception {
        for (var request : List.of("GET /", "GET /api/settings")) {
            assertThat(readOnly.sendRaw(request, authHeader)).startsWith(FORBIDDEN);
            assertThat(readOnly.sendRaw(request, authHeader, "Host: 127.0.0.1.example.com"))
                    .startsWith(FORBIDDEN);
            for (var origin : List.of(
                    "http://example.com", "null", "http://" + writable.url().getAuthority())) {
                assertThat(readOnly.sendRaw(request, authHeader, hostHeader, "Origin: " + origin))
                        .startsWith(FORBIDDEN);
            }
            assertThat(readOnly.sendRaw(request, authHeader, "Host: localhost:8000", "Origin: http://localhost:8000"))
                    .startsWith(OK);
        }
    }

    @Test
    void onlyBundledAssetsAreServedWithAStrictCsp() throws Exception {
        assertThat(readOnly.sendRaw("GET /", hostHeader))
                .contains("default-src 'none'", "frame-ancestors 'none'", "require-trusted-types-for", "nosniff")
                .doesNotContain("unsafe-", readOnly.url().getFragment());
        var libraries = Pattern.compile("/lib/[^\"]+").matcher(readOnly.sendRaw("GET /", hostHeader));
        assertThat(libraries.results().map(MatchResult::group))
                .isNotEmpty()
                .allSatisfy(path ->
                        assertThat(readOnly.sendRaw("GET " + path, hostHeader)).startsWith(OK));
        for (var path : List.of("/views/../main.js", "/%2e%2e/web/main.js", "/../Assets.class", "/missing.js")) {
            assertThat(readOnly.sendRaw("GET " + path, hostHeader)).startsWith("HTTP/1.1 404");
        }
    }

    @Test
    void aReadOnlyConsoleRefusesEveryChange() throws Exception {
        long revision = put("read-only", "kept");
        Object[] parameters = {"key", "read-only", "prefix", "read", "value", "", "modRevision", revision};
        for (var name : List.of(
                "put",
                "put-with-ttl",
                "restore",
                "import",
                "import-plan",
                "revoke",
                "delete",
                "delete-prefix",
                "compact",
                "move-leader",
                "defragment",
                "disarm")) {
            assertThat(writable.sendRaw("POST /api/" + name, hostHeader)).startsWith("HTTP/1.1 401");
            assertThat(writable.sendRaw(
                            "POST /api/" + name,
                            hostHeader,
                            "Authorization: " + writable.authorization(),
                            "Origin: http://example.com"))
                    .startsWith(FORBIDDEN);
            assertThat(readOnly.change(name, parameters)).as(name).isEqualTo(403);
            assertThat(writable.get(name, parameters).statusCode()).as(name).isEqualTo(400);
        }
        assertThat(valueOf("read-only").string()).isEqualTo("kept");
    }

    @Test
    void aFifthStreamIsRefusedUntilAnotherEndsAndDoesNotBlockRequests() throws Exception {
        var console = SCOPE.closing(new ConsoleApi(client, false, Duration.ofMillis(500)));
        var streams = new ArrayList<Stream<String>>();
        for (int i = 0; i < 4; i++) {
            streams.add(console.stream("watch", "prefix", "limit/"));
        }
        assertThat(console.get("space", "prefix", "limit/").statusCode()).isEqualTo(429);
        assertThat(console.get("settings").statusCode()).isEqualTo(200);

        streams.getFirst().close();
        Await.await("a stream is free", Cluster.WAIT_TIMEOUT, () -> {
            // The console notices a closed stream when it writes to it.
            put("limit/key", "value");
            return console.get("space", "prefix", "limit/").statusCode() == 200;
        });
    }

    @Test
    void changesCompareRevisionsAndKeepTheLease() throws Exception {
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        long stale = put("swap/a", "1");
        long current = client.kv()
                .put(Key.of("swap/a"), Value.of("2"), PutOption.DEFAULTS.withLease(lease))
                .header()
                .revision();
        assertThat(writable.change("put", "key", "swap/a", "value", "x", "modRevision", stale))
                .isEqualTo(409);
        assertThat(writable.change("put", "key", "swap/a", "value", "x", "modRevision", 0))
                .isEqualTo(409);
        assertThat(writable.change("delete", "key", "swap/a", "modRevision", stale))
                .isEqualTo(409);
        assertThat(writable.change("delete-prefix", "prefix", "swap/", "revision", stale))
                .isEqualTo(409);
        assertThat(writable.change("put", "key", "swap/a", "format", "HEX", "value", "00 ff", "modRevision", current))
                .isEqualTo(200);
        assertThat(valueOf("swap/a").bytes()).containsExactly(0, 0xff);
        assertThat(client.kv().get("swap/a").first().orElseThrow().lease()).isEqualTo(lease);
    }

    @Test
    void badInputIsRefused() throws Exception {
        assertThat(writable.change("put", "key", "bad", "value", "x")).isEqualTo(400);
        assertThat(writable.change("put", "key", "bad", "modRevision", 0)).isEqualTo(400);
        assertThat(writable.change("put", "key", "bad", "format", "HEX", "value", "zz", "modRevision", 0))
                .isEqualTo(400);
        assertThat(writable.change("put", "key", "bad", "value", "x".repeat(8 << 20), "modRevision", 0))
                .isEqualTo(413);
        assertThat(writable.change("delete-prefix", "prefix", "", "revision", 1L << 40))
                .isEqualTo(400);
        assertThat(writable.change("disarm", "member", 0, "kind", "NONE")).isEqualTo(400);
        assertThat(readOnly.get("tree", "revision", -1).statusCode()).isEqualTo(400);
        assertThat(readOnly.get("value", "key", "bad").statusCode()).isEqualTo(404);
    }

    @Test
    void aSecretIsSentOnlyWhenItIsRevealed() throws Exception {
        var key = "/registry/secrets/default/login";
        try (var updates = readOnly.stream("watch", "prefix", "/registry/")) {
            long firstRevision = put(key, "hunter1");
            put(key, "hunter2");
            put("/registry/configmaps/default/last", "public");
            assertThat(updates.takeWhile(line -> !line.contains("\"error\""))
                            .peek(line -> assertThat(line).doesNotContain("hunter"))
                            .anyMatch(line -> line.contains("\"preview\":\"public\"")))
                    .isTrue();
            for (var name : List.of("value", "source", "history", "diff", "tree", "space", "head", "export")) {
                assertThat(readOnly.get(name, "key", key, "prefix", key, "from", firstRevision)
                                .body())
                        .doesNotContain("hunter");
            }
            for (var name : List.of("value", "source", "diff", "export")) {
                assertThat(readOnly.get(name, "key", key, "prefix", key, "from", firstRevision, "reveal", true)
                                .body())
                        .contains("hunter2");
            }
        }
    }

    @Test
    void neitherSearchNorImportConfirmsAGuessOfASecret() throws Exception {
        put("guess/secrets/a", "swordfish");
        put("guess/public", "swordfish");
        var result = readOnly.read("search", "prefix", "guess/", "text", "swordfish", "values", true, "reveal", true);
        assertThat(result.get("matches").toString()).contains("guess/public").doesNotContain("secrets");
        assertThat(result.get("skippedSecrets").getAsInt()).isEqualTo(1);
        assertThat(readOnly.read("search", "prefix", "guess/", "text", "s", "values", true)
                        .toString())
                .contains("{\"key\":\"guess/secrets/a\",\"excerpt\":null}");
        assertThat(writable.upload("import-plan", readOnly.export("prefix", "guess/", "reveal", true)))
                .contains("\"differing\":1,\"unchanged\":1,\"differingKeys\":[\"guess/secrets/a\"]");
    }

    @Test
    void theWatchCountsEveryChangeButSendsOnlyTheLatest() throws Exception {
        try (var updates = readOnly.stream("watch", "prefix", "burst/")) {
            var puts = new Op[900];
            for (int i = 0; i < puts.length; i++) {
                puts[i] = Op.put("burst/" + (i < 600 ? "hot/" : "cold/") + i, "");
            }
            client.kv().commit(Txn.of(puts));
            var update = updates.map(line -> JsonParser.parseString(line).getAsJsonObject())
                    .filter(message -> message.get("total").getAsInt() == puts.length)
                    .findFirst()
                    .orElseThrow();
            assertThat(update.getAsJsonArray("changes")).hasSize(100);
            assertThat(update.get("busiest").toString())
                    .isEqualTo(
                            "[{\"prefix\":\"burst/hot/\",\"changes\":600},{\"prefix\":\"burst/cold/\",\"changes\":300}]");
        }
    }

    @Test
    void theHistoryIsPagedAndADiffShowsWhiteSpace() throws Exception {
        long earlierRevision = 0;
        for (int i = 0; i < 29; i++) {
            earlierRevision = put("history", "{}");
        }
        long previousRevision = put("history", "{ }");
        var page = readOnly.read("history", "key", "history");
        assertThat(page.getAsJsonArray("versions")).hasSize(25);
        assertThat(page.get("end").getAsString()).isEqualTo("MORE");
        var secondPage = readOnly.read("history", "key", "history", "revision", earlierRevision - 24);
        assertThat(secondPage.getAsJsonArray("versions")).hasSize(5);
        assertThat(secondPage.get("end").getAsString()).isEqualTo("CREATED");
        put("history-unrelated", "");
        long lastRevision = put("history", "[]");
        assertThat(readOnly.get("diff", "key", "history", "from", lastRevision - 1)
                        .body())
                .startsWith("{\"from\":" + previousRevision + ",\"to\":" + lastRevision + ",");
        assertThat(readOnly.get("diff", "key", "history", "from", earlierRevision, "to", previousRevision)
                        .body())
                .contains("{\"change\":\"ADDED\",\"text\":\"{ }\"}");
    }

    /// There are enough keys for the console to narrow its ranges.
    @Test
    void theTreeAndTheScanSeeEveryKeyOnce() throws Exception {
        var random = new Random(1);
        byte[] alphabet = {0, '.', '/', '0', 'a', (byte) 0xff};
        var keys = new TreeSet<Key>();
        while (keys.size() < 25_000) {
            var name = new byte[random.nextInt(8)];
            for (int i = 0; i < name.length; i++) {
                name[i] = alphabet[random.nextInt(alphabet.length)];
            }
            keys.add(Key.of("tree/").plus(Key.of(name)));
        }
        keys.stream()
                .map(key -> Op.put(key, Value.of("v")))
                .gather(Gatherers.windowFixed(1000))
                .forEach(puts -> client.kv().commit(Txn.of(puts.toArray(Op[]::new))));
        var expected = new LinkedHashMap<String, Long>();
        for (var key : keys) {
            var text = ByteText.of(key);
            int slash = text.indexOf('/', "tree/".length());
            expected.merge(slash < 0 ? text : text.substring(0, slash + 1), slash < 0 ? 0L : 1L, Long::sum);
        }

        var listedEntries = new ArrayList<String>();
        JsonElement next = JsonParser.parseString("''");
        while (!next.isJsonNull()) {
            var page = readOnly.read("tree", "prefix", "tree/", "from", next.getAsString());
            assertThat(page.getAsJsonArray("entries")).hasSizeLessThan(400);
            page.getAsJsonArray("entries").asList().stream()
                    .map(JsonElement::getAsJsonObject)
                    .forEach(entry -> listedEntries.add(entry.get("key").getAsString() + " " + entry.get("keys")));
            next = page.get("next");
        }
        assertThat(listedEntries)
                .isEqualTo(expected.entrySet().stream()
                        .map(entry -> entry.getKey() + " " + entry.getValue())
                        .toList());

        var usage = readOnly.read("space", "prefix", "tree/").getAsJsonObject("usage");
        assertThat(usage.get("keys").getAsInt()).isEqualTo(keys.size());
        assertThat(usage.get("bytes").getAsInt())
                .isEqualTo(keys.stream().mapToInt(key -> key.length() + 1).sum());
        assertThat(readOnly.get("export", "prefix", "tree/").body()).contains("TOO_LARGE", "25000 keys");
    }

    @Test
    void spaceScanRecoversFromAnOversizedResponse() throws Exception {
        for (int i = 0; i < 4; i++) {
            put("large/" + i, "x".repeat(1_500_000));
        }
        var usage = readOnly.read("space", "prefix", "large/").getAsJsonObject("usage");
        assertThat(usage.get("bytes").getAsInt()).isEqualTo(4 * 1_500_007);
        assertThat(readOnly.get("value", "key", "large/0").body())
                .hasSizeLessThan(70_000)
                .contains("\"truncated\":true");
        assertThat(readOnly.export("prefix", "large/")).hasSizeGreaterThan(6_000_000);
        for (int i = 4; i < 12; i++) {
            put("large/" + i, "x".repeat(1_500_000));
        }
        assertThat(readOnly.get("export", "prefix", "large/")
                        .body()
                        .lines()
                        .toList()
                        .getLast())
                .contains("larger than 16 MiB");
        client.kv().delete(KeyRange.prefix("large/"));
    }
}

package dev.cetera.lab.console;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.Importer;
import dev.cetera.console.service.Revisions;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Search, restore, export, import, TTLs and the editor's checks, against a member in this JVM whose request limits
/// are below etcd's defaults. The tests compact the store and count its leases, so they run one at a time.
@Execution(ExecutionMode.SAME_THREAD)
class ConsoleKeysTest {
    private static final long ANY_REVISION = 1L << 40;

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Client client;
    private static ConsoleApi console;

    @BeforeAll
    static void start() throws Exception {
        var member =
                SCOPE.closing(LocalMember.start(SCOPE.directory(), "--max-txn-ops=100", "--max-request-bytes=100000"));
        client = SCOPE.closing(Client.connect(member.endpoint()));
        console = SCOPE.closing(new ConsoleApi(client, true));
    }

    private static long put(String key, String value) {
        return client.kv().put(key, value).header().revision();
    }

    private static KeyValue getKeyValue(String key) {
        return client.kv().get(key).first().orElseThrow();
    }

    private static long count(String prefix) {
        return client.kv().get(KeyRange.prefix(prefix)).count();
    }

    /// Returns a file with `count` numbered keys, followed by `extraEntries` entries.
    private static String file(String prefix, int count, String... extraEntries) {
        var numbered =
                IntStream.range(0, count).mapToObj(i -> "{\"key\":\"%s%03d\",\"value\":\"v\"}".formatted(prefix, i));
        return Stream.concat(numbered, Stream.of(extraEntries))
                .collect(Collectors.joining(",", "{\"entries\":[", "]}"));
    }

    private static String importFile(String file) throws Exception {
        return console.upload("import", file, "revision", ANY_REVISION, "existing", "OVERWRITE");
    }

    @Test
    void searchComparesBytesAndLooksAtValuesOnRequest() throws Exception {
        long earlierRevision = put("find/needle-key", "");
        put("find/text", "é".repeat(20) + "-needle-" + "é".repeat(20));
        client.kv().put(Key.of("find/binary"), Value.of(new byte[] {1, (byte) 0xff, 0}));
        assertThat(matches("prefix", "find/", "text", "needle"))
                .isEqualTo("[{\"key\":\"find/needle-key\",\"excerpt\":null}]");
        assertThat(matches("prefix", "find/", "text", "needle", "values", true))
                .contains("find/needle-key", "\"before\":\"…" + "é".repeat(12) + "-\",\"text\":\"needle\"")
                .doesNotContain("\\x");
        assertThat(matches("prefix", "find/", "text", "needle", "values", true, "revision", earlierRevision))
                .doesNotContain("find/text");
        assertThat(matches("prefix", "find/", "text", "\\xff\\x00", "values", true))
                .contains("find/binary");
        assertThat(matches("prefix", "find/", "text", "\\xfe", "values", true)).isEqualTo("[]");
        assertThat(console.get("search", "text", "").statusCode()).isEqualTo(400);
        assertThat(console.get("search", "text", "x".repeat(257)).statusCode()).isEqualTo(400);
    }

    private static String matches(Object... parameters) throws Exception {
        return console.read("search", parameters).get("matches").toString();
    }

    @Test
    void searchStopsAtItsLimitAndContinues() throws Exception {
        importFile(file("page/", 250));
        var firstPage = console.read("search", "prefix", "page/", "text", "age");
        assertThat(firstPage.getAsJsonArray("matches")).hasSize(200);
        assertThat(firstPage.get("next").getAsString()).isEqualTo("page/200");
        var secondPage = console.read("search", "prefix", "page/", "text", "age", "from", "page/200");
        assertThat(secondPage.getAsJsonArray("matches")).hasSize(50);
        assertThat(secondPage.get("next").isJsonNull()).isTrue();
    }

    @Test
    void anExportImportsByteForByteUnderAnotherPrefix() throws Exception {
        importFile(file("from/", 300));
        client.kv().put(Key.of("from/").plus(Key.of(new byte[] {(byte) 0xff, 0})), Value.of(new byte[] {(byte) 0xc3}));
        put("from/\\x41 \"é\"", "line\r\n\u2028\\");
        put("from/text", "a\n\"😀\"");
        long revision = put("from/", "");
        var expected = contents("from/");
        put("from/later", "");

        var file = console.export("prefix", "from/", "revision", revision);
        assertThat(file).contains("{\"key\": \"from/000\", \"value\": \"v\"}", "\"valueBase64\": \"ww==\"");
        assertThat(console.upload("import", file, "prefix", "to/", "revision", revision, "existing", "KEEP"))
                .isEqualTo("{\"written\":304,\"total\":304,\"done\":true}");
        assertThat(contents("to/")).isEqualTo(expected);
        assertThat(console.upload("import-plan", console.export("prefix", "none/")))
                .contains("\"created\":0");
    }

    @Test
    void anExportOmitsLeasedKeysAndSaysWhatItLacks() throws Exception {
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        client.kv().put(Key.of("held/lock"), Value.of("holder"), PutOption.DEFAULTS.withLease(lease));
        put("held/plain", "v");

        assertThat(console.export("prefix", "held/"))
                .contains("held/plain", "\"omitted\": [\"secrets\", \"leased\"]")
                .doesNotContain("held/lock");
        try (var parts = console.stream("export", "prefix", "held/")) {
            assertThat(parts.toList().getLast()).contains("\"keys\":1", "\"omittedLeased\":1");
        }
    }

    @Test
    void anImportReadsUtf16AndNamesTheCauseOfOtherFiles() throws Exception {
        assertThat(ExportFile.parse(file("wide/", 2).getBytes(UTF_16)).entries())
                .hasSize(2);
        assertThat(importFile("{\"header\":{\"revision\":2},\"kvs\":[]}"))
                .contains("ceteractl export", "Export in the console");
        assertThat(importFile("{\"undo\":[{\"key\":\"a\",\"absent\":true}]}")).contains("ceteractl import");
    }

    private static Map<Key, Value> contents(String prefix) {
        return client.kv().get(KeyRange.prefix(prefix)).kvs().stream()
                .collect(Collectors.toMap(pair -> pair.key().without(prefix.length()), KeyValue::value));
    }

    @Test
    void aReleasedExportImportsWhole() throws Exception {
        var file = Files.readString(Path.of("src/test/resources/dev/cetera/lab/released/1d39273d/console-export.json"));

        assertThat(console.upload("import", file, "prefix", "released/", "revision", ANY_REVISION, "existing", "KEEP"))
                .contains("\"done\":true");

        assertThat(count("released/")).isEqualTo(5);
        assertThat(Stream.of("app/config", "leased/a", "leased/b", "txn/a", "txn/b"))
                .map(key -> HexFormat.of()
                        .formatHex(getKeyValue("released/" + key).value().bytes()))
                .containsExactly("7635", "31", "32", "31", "00ff");
    }

    @Test
    void anImportWithABadEntryWritesNothing() throws Exception {
        var causes = Map.of(
                "{\"key\":\"bad/x\",\"value\":\"" + "x".repeat(120_000) + "\"}",
                "entry 301 (bad/x): etcdserver: request is too large",
                "{\"key\":\"bad/000\",\"value\":\"\"}",
                "entry 301 (bad/000) repeats",
                "{\"key\":\"bad/x\",\"valueBase64\":\"?\"}",
                "of entry 301 is not Base64",
                "{\"key\":\"bad/x\",\"value\":1}",
                "of entry 301 must be a string",
                "{\"key\":\"bad/x\",\"value\":\"\\ud800\"}",
                "unpaired surrogate",
                "{\"key\":\"bad/x\",\"value\":\"\",\"valueBase64\":\"\"}",
                "entry 301 has more than one value",
                "{\"key\":\"bad/x\",\"value\":\"\",\"lease\":1}",
                "entry 301 has the unknown field",
                "{\"key\":\"\",\"value\":\"\"}",
                "entry 301 has no key",
                "{\"key\":\"bad/x\"}",
                "entry 301 has no value",
                "{\"key\":",
                "not valid JSON");
        for (var cause : causes.entrySet()) {
            assertThat(importFile(file("bad/", 300, cause.getKey()))).contains(cause.getValue());
        }
        assertThat(importFile("{\"prefix\":\"other/\"," + file("bad/", 1).substring(1)))
                .contains("is outside");
        assertThat(importFile(file("bad/", 1) + "{}")).contains("not valid JSON");
        assertThat(importFile("")).contains("not valid JSON");
        assertThat(importFile("[]")).contains("must be a JSON object");
        assertThat(importFile(file("bad/", 20_001))).contains("more than 20000 entries");
        assertThat(importFile(" ".repeat(ExportFile.MAX_BYTES + 1))).contains("larger than 16 MiB");
        assertThat(count("bad/")).isZero();
    }

    @Test
    void importOverwritesOnlyOnRequestAndIfUnchangedSinceThePlan() throws Exception {
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        client.kv().put(Key.of("plan/000"), Value.of("old"), PutOption.DEFAULTS.withLease(lease));
        long revision = put("plan/001", "v");
        var file = file("plan/", 3);
        assertThat(console.upload("import-plan", file))
                .endsWith("\"created\":1,\"differing\":1,\"unchanged\":1,\"differingKeys\":[\"plan/000\"],\"revision\":"
                        + revision + "}");

        assertThat(console.upload("import", file, "revision", revision - 1, "existing", "OVERWRITE"))
                .contains("CONFLICT", "plan/001");
        assertThat(count("plan/")).isEqualTo(2);
        assertThat(console.upload("import", file, "revision", revision, "existing", "KEEP"))
                .contains("\"written\":1");
        assertThat(getKeyValue("plan/000").value().string()).isEqualTo("old");
        assertThat(importFile(file)).contains("\"written\":1");
        assertThat(getKeyValue("plan/000").value().string()).isEqualTo("v");
        assertThat(getKeyValue("plan/000").lease()).isEqualTo(lease);
    }

    @Test
    void anImportStopsAtAConcurrentWriteAndWhenItIsCanceled() throws Exception {
        var importer =
                new Importer(client.kv(), ExportFile.parse(file("race/", 256).getBytes(UTF_8)));
        assertThatIOException()
                .isThrownBy(() -> importer.apply(ANY_REVISION, Importer.Existing.OVERWRITE, message -> {
                    if (((Importer.Progress) message).written() > 0) {
                        throw new IOException("canceled");
                    }
                }));
        assertThat(count("race/")).isEqualTo(64);

        assertThatThrownBy(() -> importer.apply(ANY_REVISION, Importer.Existing.OVERWRITE, message -> {
                    if (((Importer.Progress) message).written() > 0) {
                        put("race/255", "theirs");
                    }
                }))
                .hasMessageContaining("another client changed a key");
        assertThat(getKeyValue("race/255").value().string()).isEqualTo("theirs");
    }

    @Test
    void restoreComparesRevisionsAndWorksAtTheCompactedRevision() throws Exception {
        client.kv().put(Key.of("undo"), Value.of(new byte[] {0, (byte) 0xff}));
        long compacted = put("undo-unrelated", "");
        long current = put("undo", "new");
        client.kv().compact(compacted);
        assertThat(console.read("revisions").toString())
                .isEqualTo("{\"oldest\":" + compacted + ",\"current\":" + current + "}");
        var oldest = console.read("history", "key", "undo")
                .getAsJsonArray("versions")
                .get(1)
                .getAsJsonObject()
                .get("readableAt");

        assertThat(console.change("restore", "key", "undo", "revision", oldest, "modRevision", current - 1))
                .isEqualTo(409);
        assertThat(console.change("restore", "key", "undo", "revision", compacted - 1, "modRevision", current))
                .isEqualTo(410);
        assertThat(console.change("restore", "key", "never", "revision", current, "modRevision", 0))
                .isEqualTo(404);
        assertThat(console.change("restore", "key", "undo", "revision", oldest, "modRevision", current))
                .isEqualTo(200);
        assertThat(getKeyValue("undo").value().bytes()).containsExactly(0, 0xff);
    }

    /// The deletions are old enough for the probes to skip revisions.
    @Test
    void aDeletedKeyIsFoundAtItsLatestDeletion() throws Exception {
        put("gone/twice", "first");
        client.kv().delete("gone/twice");
        var deletions = new HashMap<String, Long>();
        var keys = List.of("gone/twice", "gone/a", "gone/b");
        for (int round = 0; round < 3; round++) {
            keys.forEach(key -> put(key, "last"));
        }
        keys.forEach(key -> deletions.put(key, client.kv().delete(key).header().revision()));
        var sparseRevisions = new Revisions(client.kv(), 2);
        for (int round = 0; round < 6; round++) {
            put("gone-unrelated", "");
            deletions.forEach((key, revision) ->
                    assertThat(sparseRevisions.deletion(Key.of(key)).revision()).isEqualTo(revision));
        }
        assertThat(console.read("deletion", "key", "gone/a").get("revision").getAsLong())
                .isEqualTo(deletions.get("gone/a"));
        assertThat(console.read("deletion", "key", "gone/never").get("revision").isJsonNull())
                .isTrue();
    }

    @Test
    void ttlKeyGetsItsOwnLeaseAndRevokeRequiresTheCurrentDigest() throws Exception {
        assertThat(console.change("put-with-ttl", "key", "ttl/a", "value", "v", "ttl", 600))
                .isEqualTo(200);
        var created = getKeyValue("ttl/a");
        assertThat(client.lease().timeToLive(created.lease()).grantedTtl()).isEqualTo(600);
        var leases = client.lease().leases().ids();
        assertThat(console.change("put-with-ttl", "key", "ttl/a", "value", "v", "ttl", 600))
                .isEqualTo(409);
        for (var ttl : List.of("0", "-1", "1.5", "9000000001")) {
            assertThat(console.change("put-with-ttl", "key", "ttl/b", "value", "v", "ttl", ttl))
                    .isEqualTo(400);
        }
        assertThat(client.lease().leases().ids()).hasSameElementsAs(leases);

        Object[] restore = {"key", "ttl/a", "revision", created.modRevision(), "modRevision", 0};
        client.kv().delete("ttl/a");
        assertThat(console.change("restore", restore)).isEqualTo(200);
        assertThat(getKeyValue("ttl/a").lease()).isEqualTo(created.lease());

        var id = Long.toHexString(created.lease());
        var digest = console.read("lease", "lease", id).get("digest").getAsString();
        client.kv().put(Key.of("ttl/b"), Value.EMPTY, PutOption.DEFAULTS.withLease(created.lease()));
        assertThat(console.change("revoke", "lease", id, "digest", digest)).isEqualTo(409);
        digest = console.read("lease", "lease", id).get("digest").getAsString();
        assertThat(console.change("revoke", "lease", id, "digest", digest)).isEqualTo(200);
        assertThat(count("ttl/")).isZero();
        assertThat(console.change("revoke", "lease", id, "digest", digest)).isEqualTo(404);
        assertThat(console.change("restore", restore)).isEqualTo(200);
        assertThat(getKeyValue("ttl/a").lease()).isZero();
    }

    @Test
    void theEditorChecksTheSyntaxOfTheStoredValue() throws Exception {
        long revision = put("edit", "a: 1\n");
        assertThat(console.read("source", "key", "edit").get("syntax").getAsString())
                .isEqualTo("YAML");
        assertThat(console.tryChange(
                        "put", "key", "edit", "value", "\"a", "syntax", "YAML", "check", true, "modRevision", revision))
                .contains("INVALID_SYNTAX", "not valid YAML");
        assertThat(console.read("head", "key", "edit").get("modRevision").getAsLong())
                .isEqualTo(revision);
        assertThat(console.change("put", "key", "edit", "value", "{ broken", "compact", true, "modRevision", revision))
                .isEqualTo(200);
        assertThat(getKeyValue("edit").value().string()).isEqualTo("{ broken");
    }
}

package dev.cetera.lab.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.client.Key;
import dev.cetera.client.Value;
import dev.cetera.lab.console.LocalMember;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.TestScope;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What `export`, `diff` and `import` print, leave out and refuse.
@SuppressWarnings("NullAway.Init")
class TransferCommandsTest {
    @RegisterExtension
    static final TestScope scope = new TestScope();

    private static final String IMPORT = "import @app.json --prefix /app/ --yes";
    private static Workbench bench;

    @BeforeAll
    static void start() throws Exception {
        var member = scope.closing(LocalMember.start(scope.directory(), "--unsafe-no-fsync"));
        bench = scope.closing(new Workbench(member.endpoint(), scope.directory()));
    }

    @BeforeEach
    void exportTwoKeys() {
        bench.set("/", Map.of(Key.of("/app/a"), Value.of("1"), Key.of("/app/b"), Value.of("2")));
        bench.succeed("export --prefix /app/ --output @app.json");
    }

    private static String value(String key) {
        return bench.client().kv().get(key).first().orElseThrow().value().string();
    }

    @Test
    void anExportOmitsAndCountsSecretsAndLeasedKeys() throws Exception {
        bench.put("/app/secrets/token", "swordfish");
        bench.putLeased("/app/lock", "holder");
        bench.client().kv().put(Key.of("/app/bytes"), Value.of(new byte[] {0, -1}));

        var result = bench.succeed("export --prefix /app/");

        assertThat(result.out()).isEqualTo("""
                {
                  "prefix": "/app/",
                  "omitted": ["secrets", "leased"],
                  "entries": [
                    {"key": "/app/a", "value": "1"},
                    {"key": "/app/b", "value": "2"},
                    {"key": "/app/bytes", "valueBase64": "AP8="}
                  ]
                }
                """);
        assertThat(result.err()).contains("3 keys at revision " + bench.revision(), "1 Secret", "1 key with a lease");
        assertThat(bench.succeed("export --prefix /app/ --secrets --leased").out())
                .contains("\"omitted\": []", "swordfish", "holder");
        assertThat(bench.succeed("export --prefix '' --output @all.json -w json")
                        .out())
                .contains("\"keys\":3,\"omittedSecrets\":1,\"omittedLeased\":1");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(bench.file("all.json"))))
                .isEqualTo("rw-------");
    }

    @Test
    void aFailedExportLeavesTheEarlierFile() throws Exception {
        var earlier = Files.readString(bench.file("app.json"));
        long revision = bench.revision();
        bench.put("/app/a", "later");
        assertThat(bench.succeed("export --prefix /app/ --rev " + revision).out())
                .isEqualTo(earlier);
        bench.client().kv().compact(bench.revision());

        bench.refuse("export --prefix /typo/ --output @app.json", 1, "--allow-empty");
        bench.refuse("export --prefix /app/ --output @app.json --rev " + revision, 3, "has compacted revision");
        bench.refuse("export --prefix /app/ --output @app.json --rev 999999999", 3, "future revision");
        bench.refuse("export --prefix /app/ --output @app.json --from @app.json", 128, "a source is only read");
        bench.refuse("export --prefix /app/ --output @", 6, "is not a regular file");
        bench.refuse("export --prefix /app/ --output @'app.json'", 6, "has quotes");
        bench.refuse("export /app/", 128, "name the keys with --prefix");

        assertThat(bench.run("export --prefix /typo/").out()).isEmpty();
        assertThat(bench.file("app.json")).hasContent(earlier);
        assertThat(bench.directory()).isDirectoryNotContaining("glob:**.part");
    }

    @Test
    void aDiffShowsValuesAsTextAndSecretsOnlyOnRequest() {
        bench.put("/app/json", "{\"size\":1,\"name\":\"x\"}");
        bench.put("/app/layout", "{\"a\":1}");
        bench.put("/app/secrets/s", "swordfish");
        bench.succeed("export --prefix /app/ --output @old.json --secrets");
        bench.put("/app/json", "{\"size\":2,\"name\":\"x\"}");
        bench.put("/app/layout", "{\"a\": 1}");
        bench.put("/app/secrets/s", "marlin");
        bench.put("/app/\u001b[2J", "\u001b[2J");
        bench.putLeased("/app/lock", "holder");

        var diff = bench.run("diff @old.json");

        assertThat(diff.code()).isEqualTo(10);
        assertThat(diff.out())
                .contains("change \"/app/json\"", "-   \"size\": 2,\n", "+   \"size\": 1,\n", "+ {\"a\":1}\n")
                .contains("delete \"/app/\\x1b[2J\"", "change \"/app/secrets/s\"", "at revision " + bench.revision())
                .doesNotContain("\u001b", "swordfish", "marlin", "/app/lock");
        assertThat(bench.run("diff @old.json --secrets").out()).contains("- marlin\n", "+ swordfish\n");
        var json = JsonParser.parseString(bench.run("diff @old.json -w json").out())
                .getAsJsonObject();
        assertThat(json.get("revision").getAsLong()).isEqualTo(bench.revision());
        assertThat(json.get("changes").toString())
                .contains("{\"action\":\"change\",\"key\":\"/app/secrets/s\"}", "\"beforeBase64\":\"G1sySg==\"");

        assertThat(bench.run("diff @app.json @old.json").out()).contains("2 to create, 0 to change, 0 to delete");
        assertThat(bench.run("diff @old.json @app.json").out()).contains("0 to create, 0 to change, 2 to delete");
    }

    @Test
    void pruningSparesWhatTheFileMayHaveOmitted() throws Exception {
        bench.succeed("export --prefix /app/ --output @whole.json --secrets --leased");
        bench.put("/app/secrets/s", "swordfish");
        bench.put("/app/extra", "");
        bench.put("/apple", "");
        bench.putLeased("/app/lock", "holder");
        var file = Files.readString(bench.file("app.json"));
        bench.write("older.json", file.replaceAll("\"omitted\".*", "\"revision\": 3,"));
        bench.write("partial.json", file.replace("\"leased\"", "\"unreadable\""));
        bench.succeed("export --prefix /none/ --output @empty.json --allow-empty");

        bench.refuse("import @older.json --prefix /app/ --prune --yes", 3, "has no \"omitted\" field");
        bench.refuse("import @partial.json --prefix /app/ --prune --yes", 3, "could not read");
        bench.refuse("import @empty.json --prefix /app/ --move --prune --yes", 3, "--allow-empty");
        bench.refuse("import @app.json --prefix /app --prune --yes", 128, "ends with /");
        bench.refuse("import @app.json --prefix / --prune --yes", 3, "the file's prefix is \"/app/\"");
        bench.succeed(IMPORT);
        bench.succeed(IMPORT + " --prune --dry-run");
        assertThat(bench.keys("/")).hasSize(6);

        bench.succeed(IMPORT + " --prune");
        assertThat(bench.keys("/").keySet())
                .map(Key::string)
                .containsExactly("/app/a", "/app/b", "/app/lock", "/app/secrets/s", "/apple");
        var pruned = bench.succeed("import @whole.json --prefix /app/ --prune --yes");
        assertThat(bench.keys("/").keySet())
                .map(Key::string)
                .containsExactly("/app/a", "/app/b", "/app/lock", "/apple");
        assertThat(pruned.out() + pruned.err()).doesNotContain("swordfish").contains("/.local/state/ceteractl/undo-");
        assertThat(bench.rollBack(pruned, "").code()).isZero();
        assertThat(value("/app/secrets/s")).isEqualTo("swordfish");
    }

    @Test
    void aKeyWithALeaseIsNeverOverwritten() {
        bench.putLeased("/app/a", "1");
        bench.put("/app/b", "changed");
        bench.succeed(IMPORT);
        assertThat(bench.client().kv().get("/app/a").first().orElseThrow().lease())
                .isNotZero();

        bench.putLeased("/app/a", "theirs");
        bench.put("/app/b", "changed");
        bench.refuse(IMPORT, 1, "\"/app/a\" has a lease");
        assertThat(value("/app/b")).isEqualTo("changed");
    }

    @Test
    void thePrefixBoundsAllWrites() throws Exception {
        bench.write(
                "typed.json",
                "{\"entries\": [{\"key\": \"/b/2\", \"value\": \"\"}, {\"key\": \"/a/1\", \"value\": \"\"}]}");
        bench.refuse("import @app.json --yes", 128, "requires --prefix");
        bench.refuse("import @app.json --prefix /stage/ --yes", 3, "--move");
        bench.refuse("import @app.json --prefix /stage --move --yes", 3, "ends with /");
        bench.refuse("import @app.json --prefix '' --move --yes", 128, "not empty");
        bench.refuse("import @typed.json --prefix /b/ --yes", 3, "entry 2 (/a/1) is outside --prefix");
        assertThat(bench.keys("/")).hasSize(2);

        bench.succeed("import @typed.json --prefix / --yes");
        bench.succeed("import @app.json --prefix /stage/ --move --yes");
        bench.succeed("diff @app.json --prefix /stage/ --move");
        assertThat(bench.keys("/").keySet())
                .map(Key::string)
                .containsExactly("/a/1", "/app/a", "/app/b", "/b/2", "/stage/a", "/stage/b");
    }

    @Test
    void aFileIsReadAsItIsSavedOrRefusedWithItsCause() throws Exception {
        var text = Files.readString(bench.file("app.json"));
        bench.write("printed.json", bench.succeed("get /app/ --prefix -w json").out());
        for (var bytes : new byte[][] {
            text.getBytes(UTF_16),
            ("\ufeff" + text.replace("\n", "\r\n")).getBytes(UTF_8),
            text.replace("\"value\": \"1\"", "\"valueBase64\": \"MQ\\r\\n==\\n\"")
                    .getBytes(UTF_8)
        }) {
            Files.write(bench.file("saved.json"), bytes);
            bench.succeed("diff @saved.json");
        }
        bench.refuse("diff @printed.json", 3, "ceteractl export");
        bench.refuse("diff @missing.json", 3, "no such file");
        var causes = Map.of(
                text.substring(0, text.length() - 8), "not valid JSON",
                text.replace("/app/b", "/app/a"), "entry 2 (/app/a) repeats",
                text.replace("\"value\": \"2\"", "\"absent\": true"), "only an undo file",
                text.replace("secrets", "secret"), "\"omitted\" must be",
                text.replace("entries", "undo").replace("/app/a", "/app/c"), "not in key order",
                text.replace("entries", "undo").replace("/app/b", "/b"), "outside the file's prefix");
        for (var cause : causes.entrySet()) {
            bench.write("bad.json", cause.getKey());
            bench.refuse("import @bad.json --prefix /app/ --yes", 3, cause.getValue());
        }
        var released = Path.of("src/test/resources/dev/cetera/lab/released/1d39273d/console-export.json");
        bench.succeed("import " + released + " --prefix /released/ --move --yes");
        assertThat(bench.keys("/released/")).hasSize(5);
    }

    @Test
    void anUndoFileIsNeverOverwritten() throws Exception {
        bench.put("/app/a", "first");
        bench.succeed(IMPORT + " --undo-file @kept.json");
        bench.succeed(IMPORT + " --undo-file @kept.json");
        bench.put("/app/a", "second");

        bench.refuse(IMPORT + " --undo-file @kept.json", 1, "never overwritten");
        bench.refuse(IMPORT + " --undo-file @app.json", 1, "never overwritten");
        bench.refuse(IMPORT + " --undo-file @missing/undo.json", 6, "nothing was written");

        assertThat(value("/app/a")).isEqualTo("second");
        assertThat(bench.file("kept.json")).content().contains("first");
    }

    @Test
    void unchangedSinceAdmitsOnlyWhatWasReviewed() {
        bench.put("/app/a", "reviewed");
        var reviewed = IMPORT + " --unchanged-since " + bench.revision();
        bench.put("/app/other", "");
        bench.succeed(reviewed + " --dry-run");
        bench.refuse(reviewed + " --prune", 1, "\"/app/other\" was written after");
        bench.client().kv().delete("/app/b");
        bench.refuse(reviewed, 1, "\"/app/b\" was deleted after");
        bench.client().kv().compact(bench.revision());
        bench.refuse(reviewed, 3, "review a new diff");
        bench.refuse(IMPORT + " --unchanged-since 999999999", 3, "is after the cluster's revision");

        var imported = bench.succeed(IMPORT + " --prune --unchanged-since " + bench.revision());
        bench.put("/elsewhere", "");
        bench.client().kv().compact(bench.revision());
        assertThat(bench.rollBack(imported, " --dry-run").code()).isZero();
        bench.put("/app/a", "later");
        assertThat(bench.rollBack(imported, "").err()).contains("\"/app/a\" was written after");
    }

    @Test
    void anUndoFileOverwritesLaterWritesAndOtherClustersOnlyByForce() throws Exception {
        bench.set("/", Map.of(Key.of("/app/a"), Value.of("old")));
        bench.succeed(IMPORT + " --batches --undo-file @guarded.json");
        var rollback = "import @guarded.json --prefix /app/ --yes";
        var text = Files.readString(bench.file("guarded.json"));
        bench.write("foreign.json", text.replaceAll("\"cluster\": \"\\w+", "\"cluster\": \"1"));
        bench.refuse("import @foreign.json --prefix /app/ --yes", 3, "the undo file is of cluster \"1\"");
        bench.succeed("import @foreign.json --prefix /app/ --force --dry-run");

        bench.client().kv().delete("/app/a");
        bench.client().kv().compact(bench.revision());
        bench.refuse(rollback, 1, "\"/app/a\" was written after the import");
        bench.put("/app/a", "old");
        bench.put("/app/b", "precious");
        bench.refuse(rollback, 1, "\"/app/b\" was written after the import");
        bench.write("other.json", "{\"entries\": [{\"key\": \"/app/a\", \"value\": \"3\"}]}");
        bench.refuse(
                "import @other.json --prefix /app/ --yes --batches --undo-file @guarded.json", 1, "never overwritten");

        bench.succeed(rollback + " --force");
        assertThat(bench.keys("/")).isEqualTo(Map.of(Key.of("/app/a"), Value.of("old")));
    }

    @Test
    void theRollbackNamesEndpointsThatCameFromAVariable() {
        var line = Line.of("import " + bench.file("app.json") + " --prefix /é/ --move --yes --command-timeout=1m");
        var variables = Map.of(
                "ETCDCTL_ENDPOINTS", bench.endpoint(), "HOME", bench.directory().toString());

        var result = new CommandLines("", bench.directory()).ceteractl(variables, line);

        assertThat(new String(result.out().getBytes(ISO_8859_1), UTF_8))
                .contains("--prefix='/é/'", "--endpoints=" + bench.endpoint());
    }

    @Test
    void aDiffHidesMovedSecretsAndListsNoDeleteThatAnImportCannotMake() throws Exception {
        bench.put("/app/secrets/s", "swordfish");
        bench.succeed("export --prefix /app/secrets/ --secrets --output @secrets.json");
        var moved = "diff @secrets.json --move --prefix /stage/";
        assertThat(bench.run(moved).out()).contains("/stage/s").doesNotContain("swordfish");
        assertThat(bench.run(moved + " --secrets").out()).contains("swordfish");

        bench.write("typed.json", "{\"entries\": [{\"key\": \"/app/a\", \"value\": \"1\"}]}");
        bench.succeed("diff @typed.json");
    }

    @Test
    void aPlanIsAppliedOnlyAsItWasConfirmed() {
        bench.put("/app/a", "changed");
        var command = "import @app.json --prefix /app/";
        bench.refuse(command, 1, "not confirmed");
        bench.refuse(command + " -w json", 128, "--yes");
        assertThat(bench.runAt(bench.endpoint(), command, answerAfter(() -> bench.put("/app/b", "theirs")))
                        .err())
                .contains("another client wrote \"/app/b\"; nothing was written");
        assertThat(value("/app/a")).isEqualTo("changed");

        assertThat(bench.runAt(bench.endpoint(), command, answerAfter(() -> bench.put("/app/c", "")))
                        .code())
                .isZero();
        bench.put("/app/a", "changed");
        var json =
                JsonParser.parseString(bench.succeed(IMPORT + " -w json").out()).getAsJsonObject();
        assertThat(json.get("revision").getAsLong()).isEqualTo(bench.revision());
        assertThat(json.get("rollback").getAsString())
                .contains(json.get("undoFile").getAsString(), "--endpoints=" + bench.endpoint());
    }

    private static InputStream answerAfter(Runnable action) {
        return new InputStream() {
            private int position;

            @Override
            public int read() {
                if (position == 0) {
                    action.run();
                }
                return position < 2 ? "y\n".charAt(position++) : -1;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) {
                int next = read();
                bytes[offset] = (byte) next;
                return next < 0 ? -1 : 1;
            }
        };
    }
}

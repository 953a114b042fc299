package dev.cetera.lab.interop.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `ceteractl backup revert` on real members. [BackupInteropTest] has it under a kube-apiserver.
@Tag("interop")
class RevertInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Client client(Member member) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
    }

    private static Map<String, String> contents(Client client) {
        var contents = new TreeMap<String, String>();
        for (var keyValue : client.kv().get(KeyRange.prefix("")).kvs()) {
            contents.put(keyValue.key().string(), keyValue.value().string() + "@" + keyValue.lease());
        }
        return contents;
    }

    /// Returns an input that runs the action when the command prompts, and then confirms.
    private static InputStream confirmingAfter(Runnable action) {
        return new ByteArrayInputStream("y\n".getBytes(UTF_8)) {
            @Override
            public synchronized int read() {
                if (pos == 0) {
                    action.run();
                }
                return super.read();
            }

            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                if (pos == 0) {
                    action.run();
                }
                return super.read(bytes, offset, length);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void revertRestoresThePrefixAndLeavesOtherKeysUnchanged(String program) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "member"))
                .start(Program.underTest(program), "--election-timeout=500", "--max-txn-ops=20");
        var client = client(member);
        var kv = client.kv();
        long liveLease = client.lease().grant(Duration.ofMinutes(10)).id();
        long revokedLease = client.lease().grant(Duration.ofMinutes(10)).id();
        long lateRevokedLease = client.lease().grant(Duration.ofMinutes(10)).id();
        kv.put(Key.of("p/kept"), Value.of("1"), PutOption.DEFAULTS.withLease(liveLease));
        kv.put(Key.of("p/ended"), Value.of("1"), PutOption.DEFAULTS.withLease(revokedLease));
        kv.put(Key.of("p/ending"), Value.of("1"), PutOption.DEFAULTS.withLease(lateRevokedLease));
        for (int i = 0; i < 40; i++) {
            kv.put("p/many/" + i, "1");
        }
        for (var key : List.of("p/changed", "p/contested", "p/same", "p0", "p")) {
            kv.put(key, "1");
        }
        var expected = contents(client);
        long targetRevision = kv.get("p").header().revision();

        kv.delete(KeyRange.prefix("p/many/"));
        for (var key : List.of("p/changed", "p/contested", "p/new", "p/new-contested", "p0", "p")) {
            kv.put(key, "2");
        }
        kv.put("p/kept", "1");
        kv.delete(Key.of("p/ending"));
        client.lease().revoke(revokedLease);
        var damagedContents = contents(client);
        var cli = new CommandLines(member.endpoint(), scope.directory());
        var revert = "backup revert --prefix=p/ --to-revision=" + targetRevision;

        var dryRun = cli.ceteractl(Line.of(revert + " --dry-run --yes"));
        assertThat(dryRun.out())
                .contains("create \"p/many/39\"\n", "change \"p/kept\"\n", "delete \"p/new\"\n")
                .contains("skip \"p/ended\": lease " + Long.toHexString(revokedLease) + " has ended")
                .doesNotContain("p/same")
                .endsWith("41 to create, 3 to change, 2 to delete, 1 skipped.\n");
        assertThat(cli.ceteractl(Line.of(revert)).err()).contains("not confirmed");
        assertThat(contents(client)).isEqualTo(damagedContents);

        var result = cli.ceteractl(Map.of(), Line.of(revert), confirmingAfter(() -> {
            for (var key : List.of("p/contested", "p/new-contested", "p/many/7")) {
                kv.put(key, "3");
            }
            kv.put("p/many/8", "1");
            client.lease().revoke(lateRevokedLease);
        }));
        assertThat(result.out())
                .contains("conflict \"p/contested\"", "conflict \"p/new-contested\"", "conflict \"p/many/7\"")
                .contains("skip \"p/ending\"", "Reverted 42 keys.");
        assertThat(result.err()).isEqualTo("Error: 3 keys not reverted\n");
        assertThat(result.code()).isEqualTo(1);
        expected.keySet().removeAll(Set.of("p/ended", "p/ending"));
        expected.putAll(Map.of("p", "2@0", "p0", "2@0"));
        var withConflicts = new TreeMap<>(expected);
        withConflicts.putAll(Map.of("p/contested", "3@0", "p/new-contested", "3@0", "p/many/7", "3@0"));
        assertThat(contents(client)).isEqualTo(withConflicts);

        assertThat(cli.ceteractl(Line.of(revert + " --yes")).out()).endsWith("Reverted 3 keys.\n");
        assertThat(contents(client)).isEqualTo(expected);
        var skippedResult = cli.ceteractl(Line.of(revert));
        assertThat(skippedResult.out()).endsWith("0 to change, 0 to delete, 2 skipped.\n");
        assertThat(skippedResult.err()).contains("2 keys not reverted because of an ended lease");
        assertThat(skippedResult.code()).isOne();
        assertThat(cli.ceteractl(Line.of(revert + " --allow-skipped")).code()).isZero();
        assertThat(cli.ceteractl(Line.of(revert.replace("p/", "typo/"))).err())
                .startsWith("Warning: no key starts with");

        assertThat(cli.ceteractl(Line.of("compaction " + (targetRevision + 1))).code())
                .isZero();
        assertThat(cli.ceteractl(Line.of(revert)).err()).contains("has compacted revision", "--from");
    }

    @Test
    void revertWaitsOnRateLimitsFailsOnQuotaAndRestoresLargeValues() throws Exception {
        var limits = Files.writeString(scope.directory().resolve("limits.yaml"), "limits: []");
        var member = scope.closing(Member.create(scope.directory(), "member"))
                .start(
                        Program.underTest(),
                        "--election-timeout=500",
                        "--max-request-bytes=100000",
                        "--limits-file=" + limits);
        var client = client(member);
        var kv = client.kv();
        for (int i = 0; i < 70; i++) {
            kv.put("rate/" + i, "v".repeat(100));
        }
        kv.put("large/" + "k".repeat(200), "v".repeat(99_600));
        var expected = contents(client);
        kv.put("quota/a", "1");
        kv.put("zero/a", "1");
        var revert = "backup revert --yes --to-revision=" + kv.get("a").header().revision() + " --prefix=";
        kv.delete(KeyRange.prefix(""));
        Files.writeString(limits, """
                limits:
                  - {prefix: rate/, writes-per-second: 40, read-bytes-per-second: 4kB}
                  - {prefix: quota/, max-keys: 0}
                  - {prefix: zero/, writes-per-second: 0, read-bytes-per-second: 1GiB}
                  - {prefix: probe, read-bytes-per-second: 0}
                """);
        var cli = new CommandLines(member.endpoint(), scope.directory());
        Await.await(
                "the limits apply",
                Cluster.WAIT_TIMEOUT,
                () -> cli.ceteractl(Line.of("get probe")).code() != 0);

        assertThat(cli.ceteractl(Line.of(revert + "rate/")).out()).endsWith("Reverted 70 keys.\n");
        assertThat(cli.ceteractl(Line.of(revert + "large/")).out()).endsWith("Reverted 1 key.\n");
        for (var prefix : List.of("quota/", "zero/")) {
            var result = cli.ceteractl(Line.of(revert + prefix));
            assertThat(result.err()).contains("limit exceeded");
            assertThat(result.code()).isOne();
        }
        Files.writeString(limits, "limits: []");
        Await.await(
                "the limits end",
                Cluster.WAIT_TIMEOUT,
                () -> cli.ceteractl(Line.of("get probe")).code() == 0);
        assertThat(contents(client)).isEqualTo(expected);
    }
}

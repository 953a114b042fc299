package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.client.Client;
import dev.cetera.client.Maintenance;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// With `--output-release`, ceteractl prints what etcdctl and etcdutl of that release print. Both talk to one Go etcd
/// 3.7, so the outputs are compared exactly, apart from durations.
@Tag("interop")
class OutputReleaseInteropTest {
    private static final List<String> FORMATS = List.of("simple", "json", "fields", "table");

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private final SoftAssertions softly = new SoftAssertions();

    private Member start() throws Exception {
        var member = evidence.closing(Member.in(evidence.directory(), "a"));
        return member.start(
                Program.etcd("3.7"), "--unsafe-no-fsync", "--bcrypt-cost=4", "--strict-reconfig-check=false");
    }

    private static String tool(String name) {
        return ReferencePrograms.path("etcdctl-3.7", name).toString();
    }

    private static String ok(CommandLines lines, String words) {
        var result = lines.ceteractl(Line.of(words));
        assertThat(result.code()).as("%s: %s", words, result.err()).isZero();
        return result.out();
    }

    private void compare(CommandLines lines, String program, String release, Line line) throws Exception {
        var theirs = lines.process(List.of(program), Map.of(), line);
        var ours = lines.ceteractl(
                new Line(line.words().replaceFirst("^\\S+", "$0 --output-release=" + release), line.input()));
        softly.assertThat(normalized(ours))
                .as("%s as %s", line.words(), release)
                .isEqualTo(normalized(theirs));
    }

    /// Drops durations and etcdutl's log. Go's protobuf varies the spacing of its text format on purpose.
    private static String normalized(Result result) {
        return (result.code() + "\n" + result.out() + "\n" + result.err())
                .replaceAll("[\\d.]+(µ|Âµ|m)?s\\b", "TIME")
                .replaceAll("(?m)^\\S+\tinfo\t.*\n", "")
                .replaceAll("(memberID:\\d+) +(alarm:\\w+) ?", "$1 $2");
    }

    @Test
    void commandsPrintWhatEtcdctlPrints() throws Exception {
        var lines = new CommandLines(start().endpoint(), evidence.directory());
        var lease = ok(lines, "lease grant 3600").split(" ", -1)[1];
        for (int i = 0; i < 25; i++) {
            ok(lines, "put k" + i + " v" + i + " --lease=" + lease);
        }
        ok(lines, "role add root");
        assertThat(ok(lines, "member add b --learner --peer-urls=http://127.0.0.1:1 --output-release=3.6"))
                .contains(" added as learner to cluster ");
        ok(lines, "defrag");

        for (var format : FORMATS) {
            for (var line : Line.all("""
                    endpoint status
                    endpoint hashkv
                    endpoint hashkv --rev=5
                    member list""")) {
                compare(lines, tool("etcdctl"), "3.7", line.in(format));
                compare(lines, "etcdctl", "3.4", line.in(format));
            }
            for (var line : Line.all("""
                    member list --hex --consistency=s
                    get k --prefix --stream --limit=12
                    get k --prefix --count-only
                    get k1 --hex
                    lease list --hex
                    role get root
                    auth status
                    downgrade validate 3.6""")) {
                compare(lines, tool("etcdctl"), "3.7", line.in(format));
            }
        }
        for (var line : Line.all("""
                get k --prefix --stream
                get k --prefix --stream --sort-by=VALUE
                get k --prefix --min-mod-rev=5 --max-mod-rev=7
                get k --prefix --min-create-rev=24 --max-create-rev=25
                get k --min-mod-rev=7 --max-mod-rev=5
                get k --count-only --keys-only
                get
                user add
                del x y
                del x y --range
                downgrade validate 3.4
                downgrade enable
                downgrade cancel
                get k --prefix --max-recv-bytes=10 --max-request-bytes=20
                defrag
                endpoint health
                endpoint health -w json
                lock name false""")) {
            compare(lines, tool("etcdctl"), "3.7", line);
        }
        compare(lines, tool("etcdctl"), "3.7", new Line("txn -w json", "\nget k1\n\n\n"));
        compare(lines, "etcdctl", "3.4", new Line("txn -w json", "\nget k1\n\n\n"));
        compare(lines, "etcdctl", "3.4", Line.of("endpoint health"));
        compare(lines, "etcdctl", "3.4", Line.of("get"));
        softly.assertThat(lines.ceteractl(Line.of("put k value --max-request-bytes=5"))
                        .err())
                .contains("larger than max (10 vs. 5)");
        softly.assertThat(ok(lines, "endpoint status -w json")).doesNotContain("storageVersion", "downgradeInfo");
        softly.assertThat(ok(lines, "endpoint hashkv -w json")).doesNotContain("hash_revision");
        softly.assertThat(lines.ceteractl(Line.of("lock name ls /nonexistent")).code())
                .isEqualTo(1);
        softly.assertThat(lines.ceteractl(Line.of("lock --output-release=3.5 name -- ls --nonexistent"))
                        .code())
                .isEqualTo(2);
        softly.assertAll();
    }

    @Test
    void credentialsAndAlarmsAreHandledAsByEtcdctl() throws Exception {
        var member = start();
        var lines = new CommandLines(member.endpoint(), evidence.directory());
        ok(lines, "user add root --new-user-password=a:b");
        ok(lines, "user add team:billing --no-password");
        ok(lines, "auth enable");
        var login = " --user=root --password=a:b";
        assertThat(ok(lines, "user list" + login)).isEqualTo("root\nteam:billing\n");
        assertThat(lines.ceteractl(Line.of("get k --user=team:billing --password=x"))
                        .err())
                .contains("no password user");
        assertThat(ok(lines, "endpoint status --cluster" + login)).startsWith(member.endpoint());
        assertThat(lines.ceteractl(Line.of("get k --debug" + login)).err())
                .contains("ETCDCTL_USER=root")
                .doesNotContain("a:b");

        var channel = Grpc.newChannelBuilder(
                        member.endpoint().replace("http://", ""), InsecureChannelCredentials.create())
                .build();
        try {
            var request = AuthenticateRequest.newBuilder()
                    .setName("root")
                    .setPassword("a:b")
                    .build();
            var token = AuthGrpc.newBlockingStub(channel).authenticate(request).getToken();
            assertThat(ok(lines, "put k v --auth-jwt-token=" + token)).isEqualTo("OK\n");
        } finally {
            channel.shutdownNow();
        }

        try (var client = Client.builder()
                .endpoints(member.endpoint())
                .login("root", "a:b")
                .connect()) {
            long id = client.maintenance().status(member.endpoint()).header().memberId();
            client.maintenance().raise(new Maintenance.Alarm(id, Maintenance.AlarmKind.NO_SPACE));
        }
        compare(lines, tool("etcdctl"), "3.7", Line.of("endpoint health" + login));
        compare(lines, tool("etcdctl"), "3.7", Line.of("alarm list -w fields --hex" + login));
        compare(lines, tool("etcdctl"), "3.7", Line.of("auth status" + login));
        ok(lines, "endpoint health" + login);
        softly.assertAll();
    }

    @Test
    void aMirrorStartsAtARevisionAndSplitsTransactions() throws Exception {
        var source = start();
        var destination = evidence.closing(Member.in(evidence.directory(), "b"))
                .start(Program.etcd("3.7"), "--max-txn-ops=2", "--bcrypt-cost=4");
        var from = new CommandLines(source.endpoint(), evidence.directory());
        var to = new CommandLines(destination.endpoint(), evidence.directory());
        ok(to, "user add root:secret");
        ok(to, "auth enable");
        ok(from, "put early 1");
        assertThat(from.ceteractl(new Line("txn", "\nput a 1\nput b 1\nput c 1\n\n\n"))
                        .code())
                .isZero();

        var mirror = Thread.ofPlatform()
                .daemon()
                .start(() -> from.ceteractl(Line.of("make-mirror " + destination.endpoint()
                        + " --rev=3 --max-txn-ops=2 --dest-user=root --dest-password=secret")));
        try {
            Await.await(
                    "the last key",
                    Duration.ofSeconds(30),
                    () -> !ok(to, "get c --user=root:secret").isEmpty());
        } finally {
            mirror.interrupt();
        }

        assertThat(ok(to, "get a --from-key --user=root:secret")).isEqualTo("a\n1\nb\n1\nc\n1\n");
    }

    @Test
    void fileCommandsPrintWhatEtcdutlPrints() throws Exception {
        var member = start();
        var lines = new CommandLines(member.endpoint(), evidence.directory());
        for (var words : List.of(
                "put a 1", "put a 2", "put b 1", "put gone 1", "del gone", "compaction 4 --physical", "put a 3")) {
            ok(lines, words);
        }
        var file = evidence.directory().resolve("backup.db");
        assertThat(ok(lines, "snapshot save " + file + " --output-release=3.7")).endsWith("\nServer version 3.7.0\n");
        member.terminate();
        var saved = Files.readAllBytes(file);
        var database = member.dataDir().resolve("member/snap/db");
        var offline = new CommandLines("", evidence.directory());

        for (var format : FORMATS) {
            compare(
                    offline,
                    tool("etcdutl"),
                    "3.7",
                    Line.of("snapshot status " + file).in(format));
            compare(
                    offline,
                    tool("etcdutl"),
                    "3.7",
                    Line.of("hashkv " + database).in(format));
        }
        for (int revision = 3; revision <= 8; revision++) {
            compare(offline, tool("etcdutl"), "3.7", Line.of("hashkv " + database + " --rev=" + revision));
        }
        softly.assertThat(ok(offline, "hashkv " + file)).isEqualTo(ok(offline, "hashkv " + database));
        softly.assertThat(file).hasBinaryContent(saved);

        var migrate = "migrate --data-dir=" + member.dataDir() + " --target-version=";
        for (var refused : List.of("3.4", "3.6.0", "3.8", "3.a")) {
            compare(offline, tool("etcdutl"), "3.7", Line.of(migrate + refused));
        }
        for (var step : List.of("3.6=3.6.0", "3.5=", "3.7=3.7.0", "3.8 --force=3.8.0")) {
            var parts = step.split("=", -1);
            ok(offline, migrate + parts[0]);
            var status =
                    offline.process(List.of(tool("etcdutl")), Map.of(), Line.of("snapshot status -w json " + database));
            softly.assertThat(status.out()).contains("\"version\":\"" + parts[1] + "\"");
        }
        softly.assertThat(ok(offline, "check v2store --data-dir=" + member.dataDir()))
                .startsWith("No custom content");
        softly.assertAll();
    }
}

package dev.cetera.lab.interop.ctl;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.client.Client;
import dev.cetera.client.Maintenance;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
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
@Tag("release")
class OutputReleaseInteropTest {
    private static final List<String> FORMATS = List.of("simple", "json", "fields", "table");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final SoftAssertions softly = new SoftAssertions();

    private Member start() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "a"));
        return member.start(
                Program.etcd("3.7"), "--unsafe-no-fsync", "--bcrypt-cost=4", "--strict-reconfig-check=false");
    }

    private static String tool(String name) {
        return ReferencePrograms.path("etcdctl-3.7", name).toString();
    }

    private static String runOk(CommandLines cli, String arguments) {
        var result = cli.ceteractl(Line.of(arguments));
        assertThat(result.code()).as("%s: %s", arguments, result.err()).isZero();
        return result.out();
    }

    private void compare(CommandLines cli, String program, String release, Line line) throws Exception {
        var expected = cli.runProcess(List.of(program), Map.of(), line);
        var actual = cli.ceteractl(
                new Line(line.args().replaceFirst("^\\S+", "$0 --output-release=" + release), line.input()));
        softly.assertThat(normalized(actual))
                .as("%s as %s", line.args(), release)
                .isEqualTo(normalized(expected));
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
        var cli = new CommandLines(start().endpoint(), scope.directory());
        var lease = runOk(cli, "lease grant 3600").split(" ", -1)[1];
        for (int i = 0; i < 25; i++) {
            runOk(cli, "put k" + i + " v" + i + " --lease=" + lease);
        }
        runOk(cli, "role add root");
        assertThat(runOk(cli, "member add b --learner --peer-urls=http://127.0.0.1:1 --output-release=3.6"))
                .contains(" added as learner to cluster ");
        runOk(cli, "defrag");

        for (var format : FORMATS) {
            for (var line : Line.parseAll("""
                    endpoint status
                    endpoint hashkv
                    endpoint hashkv --rev=5
                    member list""")) {
                compare(cli, tool("etcdctl"), "3.7", line.withFormat(format));
                compare(cli, "etcdctl", "3.4", line.withFormat(format));
            }
            for (var line : Line.parseAll("""
                    member list --hex --consistency=s
                    get k --prefix --stream --limit=12
                    get k --prefix --count-only
                    get k1 --hex
                    lease list --hex
                    role get root
                    auth status
                    downgrade validate 3.6""")) {
                compare(cli, tool("etcdctl"), "3.7", line.withFormat(format));
            }
        }
        for (var line : Line.parseAll("""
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
            compare(cli, tool("etcdctl"), "3.7", line);
        }
        compare(cli, tool("etcdctl"), "3.7", new Line("txn -w json", "\nget k1\n\n\n"));
        compare(cli, "etcdctl", "3.4", new Line("txn -w json", "\nget k1\n\n\n"));
        compare(cli, "etcdctl", "3.4", Line.of("endpoint health"));
        compare(cli, "etcdctl", "3.4", Line.of("get"));
        softly.assertThat(cli.ceteractl(Line.of("put k value --max-request-bytes=5"))
                        .err())
                .contains("larger than max (10 vs. 5)");
        softly.assertThat(runOk(cli, "endpoint status -w json")).doesNotContain("storageVersion", "downgradeInfo");
        softly.assertThat(runOk(cli, "endpoint hashkv -w json")).doesNotContain("hash_revision");
        softly.assertThat(cli.ceteractl(Line.of("lock name ls /nonexistent")).code())
                .isEqualTo(1);
        softly.assertThat(cli.ceteractl(Line.of("lock --output-release=3.5 name -- ls --nonexistent"))
                        .code())
                .isEqualTo(2);
        softly.assertAll();
    }

    @Test
    void credentialsAndAlarmsAreHandledAsByEtcdctl() throws Exception {
        var member = start();
        var cli = new CommandLines(member.endpoint(), scope.directory());
        runOk(cli, "user add root --new-user-password=a:b");
        runOk(cli, "user add team:billing --no-password");
        runOk(cli, "auth enable");
        var loginFlags = " --user=root --password=a:b";
        assertThat(runOk(cli, "user list" + loginFlags)).isEqualTo("root\nteam:billing\n");
        assertThat(cli.ceteractl(Line.of("get k --user=team:billing --password=x"))
                        .err())
                .contains("no password user");
        assertThat(runOk(cli, "endpoint status --cluster" + loginFlags)).startsWith(member.endpoint());
        assertThat(cli.ceteractl(Line.of("get k --debug" + loginFlags)).err())
                .contains("ETCDCTL_USER=root")
                .doesNotContain("a:b");

        var channel = Grpc.newChannelBuilder(
                        member.endpoint().replace("http://", ""), InsecureChannelCredentials.create())
                .build();
        try {
            var request = authenticateRequest("root", "a:b");
            var token = AuthGrpc.newBlockingStub(channel).authenticate(request).getToken();
            assertThat(runOk(cli, "put k v --auth-jwt-token=" + token)).isEqualTo("OK\n");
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
        compare(cli, tool("etcdctl"), "3.7", Line.of("endpoint health" + loginFlags));
        compare(cli, tool("etcdctl"), "3.7", Line.of("alarm list -w fields --hex" + loginFlags));
        compare(cli, tool("etcdctl"), "3.7", Line.of("auth status" + loginFlags));
        runOk(cli, "endpoint health" + loginFlags);
        softly.assertAll();
    }

    @Test
    void aMirrorStartsAtARevisionAndSplitsTransactions() throws Exception {
        var source = start();
        var destination = scope.closing(Member.create(scope.directory(), "b"))
                .start(Program.etcd("3.7"), "--max-txn-ops=2", "--bcrypt-cost=4");
        var sourceCli = new CommandLines(source.endpoint(), scope.directory());
        var destinationCli = new CommandLines(destination.endpoint(), scope.directory());
        runOk(destinationCli, "user add root:secret");
        runOk(destinationCli, "auth enable");
        runOk(sourceCli, "put early 1");
        assertThat(sourceCli
                        .ceteractl(new Line("txn", "\nput a 1\nput b 1\nput c 1\n\n\n"))
                        .code())
                .isZero();

        var mirror = Thread.ofPlatform()
                .daemon()
                .start(() -> sourceCli.ceteractl(Line.of("make-mirror " + destination.endpoint()
                        + " --rev=3 --max-txn-ops=2 --dest-user=root --dest-password=secret")));
        try {
            Await.await(
                    "the last key",
                    Duration.ofSeconds(30),
                    () -> !runOk(destinationCli, "get c --user=root:secret").isEmpty());
        } finally {
            mirror.interrupt();
        }

        assertThat(runOk(destinationCli, "get a --from-key --user=root:secret")).isEqualTo("a\n1\nb\n1\nc\n1\n");
    }

    @Test
    void fileCommandsPrintWhatEtcdutlPrints() throws Exception {
        var member = start();
        var cli = new CommandLines(member.endpoint(), scope.directory());
        for (var arguments : List.of(
                "put a 1", "put a 2", "put b 1", "put gone 1", "del gone", "compaction 4 --physical", "put a 3")) {
            runOk(cli, arguments);
        }
        var file = scope.directory().resolve("backup.db");
        assertThat(runOk(cli, "snapshot save " + file + " --output-release=3.7"))
                .endsWith("\nServer version 3.7.0\n");
        member.terminate();
        var savedBytes = Files.readAllBytes(file);
        var database = member.dataDir().resolve("member/snap/db");
        var offlineCli = new CommandLines("", scope.directory());

        for (var format : FORMATS) {
            compare(
                    offlineCli,
                    tool("etcdutl"),
                    "3.7",
                    Line.of("snapshot status " + file).withFormat(format));
            compare(
                    offlineCli,
                    tool("etcdutl"),
                    "3.7",
                    Line.of("hashkv " + database).withFormat(format));
        }
        for (int revision = 3; revision <= 8; revision++) {
            compare(offlineCli, tool("etcdutl"), "3.7", Line.of("hashkv " + database + " --rev=" + revision));
        }
        softly.assertThat(runOk(offlineCli, "hashkv " + file)).isEqualTo(runOk(offlineCli, "hashkv " + database));
        softly.assertThat(file).hasBinaryContent(savedBytes);

        var migrate = "migrate --data-dir=" + member.dataDir() + " --target-version=";
        for (var invalidVersion : List.of("3.4", "3.6.0", "3.8", "3.a")) {
            compare(offlineCli, tool("etcdutl"), "3.7", Line.of(migrate + invalidVersion));
        }
        for (var step : List.of("3.6=3.6.0", "3.5=", "3.7=3.7.0", "3.8 --force=3.8.0")) {
            var parts = step.split("=", -1);
            runOk(offlineCli, migrate + parts[0]);
            var status = offlineCli.runProcess(
                    List.of(tool("etcdutl")), Map.of(), Line.of("snapshot status -w json " + database));
            softly.assertThat(status.out()).contains("\"version\":\"" + parts[1] + "\"");
        }
        softly.assertThat(runOk(offlineCli, "check v2store --data-dir=" + member.dataDir()))
                .startsWith("No custom content");
        softly.assertAll();
    }
}

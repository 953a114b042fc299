package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The same command lines given to etcdctl and to ceteractl, in every format: standard output, standard error
/// and exit code are the same. Debian's etcdctl is a 3.4 and ceteractl a 3.3, so some are known to differ: the
/// whole list is here, and each entry on it must differ.
@Tag("interop")
class CeteractlInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final List<String> FORMATS = List.of("", "json", "table", "fields", "protobuf");

    /// Read-only commands.
    private static final List<Line> READS = Line.parseAll("""
            get a/1
            get nothing
            get a/ --prefix
            get a/1 a/3
            get a/ --prefix --limit 2
            get a/ --prefix --order DESCEND --sort-by MODIFY
            get a/ --prefix --order ASCEND --sort-by VALUE
            get a/ --prefix --sort-by VERSION --order descend
            get a/ --prefix --keys-only
            get a/2 --rev 5
            get a/2 --print-value-only
            get a/3 --from-key
            get '' --prefix
            get käse
            get bin --hex
            get a/1 --consistency s
            lease list
            member list
            endpoint health
            endpoint status
            endpoint hashkv
            endpoint hashkv --rev 6
            endpoint health --cluster
            alarm list
            alarm disarm
            user list
            user get u
            user get u --detail
            role list
            role get r
            txn""");

    /// Commands that the program or the server rejects.
    private static final List<Line> INVALID_COMMANDS = Line.parseAll("""
            get a/1 --consistency=x
            get a/1 --sort-by=x
            get a/1 --order=x
            get a/1 a/2 a/3
            get a/1 --prefix --from-key
            get a/1 a/2 --prefix
            get a/1 --rev 999999
            get a/1 --rev 2
            get
            get a/1 --nosuch
            get a/1 --limit=x
            get a/1 -w bogus
            put
            put a/1 x --ignore-value
            put nothing --ignore-value
            put a/1 x --lease=123
            put a/1 x --lease=xyz
            put '' x
            del
            txn extra
            compaction
            compaction x
            compaction 1 2
            compaction 2
            compaction 99999
            lease grant
            lease grant x
            lease timetolive 1234
            lease timetolive zz
            lease timetolive
            lease revoke 1234
            lease revoke zz
            lease revoke
            lease keep-alive --once 1234
            lease keep-alive
            member add
            member add x
            member remove zz
            member remove 1234
            member update 1234
            member update 1234 --peer-urls=http://127.0.0.1:1
            member promote 1234
            move-leader
            move-leader 1234
            move-leader zz
            user get nobody
            user get
            user add
            user delete nobody
            user grant-role u nosuch
            user grant-role u
            user revoke-role u nosuch
            role get nosuch
            role add r
            role delete nosuch
            role grant-permission r bad k
            role grant-permission r
            role grant-permission nosuch read k
            role revoke-permission r nosuch
            auth enable
            auth enable x
            snapshot save
            snapshot status
            snapshot status /nosuch
            snapshot restore
            watch
            elect
            lock
            make-mirror
            nosuch
            l
            --dial-timeout=x get a/1
            --command-timeout=0s get a/1
            --cert=/nosuch get a/1
            --user=u:bad get a/1""");

    /// Writes whose output is the same each time that they follow [#RESET].
    private static final List<Line> WRITES = List.of(
            Line.of("put w/1 x"),
            Line.of("put w/1 x --prev-kv"),
            Line.of("put w/1 --ignore-lease y"),
            new Line("put w/1", "typed\n"),
            Line.of("del w/1"),
            Line.of("del w/1 --prev-kv"),
            Line.of("del w/ --prefix"),
            Line.of("del w/1 w/3"),
            Line.of("del nothing"),
            Line.of("lease grant 600"),
            Line.of("lock l true --ttl 0"),
            new Line("txn", "value(\"w/1\") = \"a\"\n\nput w/1 t\nget w/ --prefix\ndel w/2\n\nput w/1 no\n\n"),
            new Line("txn", "value(\"w/1\") = \"b\"\n\nput w/1 t\n\nget w/1\nget nothing\n\n"),
            new Line("txn", "ver(\"w/1\") > \"0\"\nmod(\"w/4\") = \"0\"\n\nget w/1 w/3\n\n\n"),
            new Line("txn", "bad(\"w/1\") = \"b\"\n\n\n\n"),
            new Line("txn", "\nfoo bar\n\n\n"),
            new Line("txn", "\nput onlykey\n\n\n"));

    private static final Line RESET = new Line("txn", "\nput w/1 a\nput w/2 b\nput w/3 c\ndel w/4\n\n\n");

    private static final List<Line> HELP_COMMANDS = Line.parseAll("""
            lease
            member
            endpoint
            alarm
            auth
            snapshot
            check
            help
            get --help
            put -h
            lease grant --help
            --help
            --nosuch""");

    /// @param commandPattern a pattern for the command lines, including their output format
    private record ExpectedDifference(String commandPattern, String reason) {}

    private static final List<ExpectedDifference> EXPECTED_DIFFERENCES = List.of(
            new ExpectedDifference("version", "each prints its own version"),
            new ExpectedDifference("get( -w \\w+)?", "3.4 has another error for missing arguments"),
            new ExpectedDifference("get a/1 a/2 a/3", "etcdctl ignores the third argument"),
            new ExpectedDifference("lease revoke 1234( -w \\w+)?", "3.3 ends this one with an empty line"),
            new ExpectedDifference("member list( -w (table|fields))?", "3.4 also shows which members are learners"),
            new ExpectedDifference("endpoint status( -w (table|fields))?", "3.4 shows more fields of the response"),
            new ExpectedDifference(
                    "(member remove|move-leader) zz( -w \\w+)?", "ceteractl takes names, and lists the members"),
            new ExpectedDifference("txn( -w \\w+)?", "ceteractl explains invalid input, and does not quote it"),
            new ExpectedDifference("alarm \\w+ -w fields", "etcdctl crashes when there is no alarm"),
            new ExpectedDifference(
                    "member promote 1234( -w \\w+)?", "3.3 has no such command; ceteractl omits gRPC's error prefix"));

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Set<ExpectedDifference> observedDifferences = new HashSet<>();
    private final List<String> differences = new ArrayList<>();

    private CommandLines startMember(Program program) throws IOException, InterruptedException {
        var member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(program);
        return new CommandLines(member.endpoint(), scope.directory());
    }

    private static void populate(CommandLines cli) {
        for (var line : Line.parseAll("""
                put a/1 v1
                put a/2 v2
                put a/3 v3
                put a/2 again
                put käse brie
                compaction 4
                role add r
                role grant-permission r readwrite foo
                role grant-permission r read pre/ --prefix=true
                role grant-permission r write from --from-key=true""")) {
            runOk(cli, line);
        }
        runOk(cli, new Line("put bin", "\u0000\u0001bin"));
        runOk(cli, new Line("user add u --interactive=false", "secret\n"));
        runOk(cli, Line.of("user grant-role u r"));
    }

    private static void runOk(CommandLines cli, Line line) {
        var result = cli.ceteractl(line);
        assertThat(result.code()).as(line + ": " + result).isZero();
    }

    @Test
    void readsAndErrorsMatchEtcdctlOutputAndExitCodes() throws Exception {
        var cli = startMember(Program.underTest());
        populate(cli);
        compare(cli, Line.of("version"));
        for (var line : READS) {
            for (var format : FORMATS) {
                compare(cli, line.withFormat(format));
            }
        }
        for (var line : INVALID_COMMANDS) {
            compare(cli, line);
        }
        for (var line :
                Line.parseAll("get\nget a/1 --rev 2\nlease revoke 1234\nmember promote 1234\nuser get nobody")) {
            compare(cli, line.withFormat("json"));
        }
        assertThat(differences).isEmpty();
        assertThat(observedDifferences)
                .as("observed differences")
                .containsExactlyInAnyOrderElementsOf(EXPECTED_DIFFERENCES);
    }

    @Test
    void writeCommandsPrintTheSameOutputAsEtcdctl() throws Exception {
        var cli = startMember(Program.underTest());
        for (var line : WRITES) {
            for (var format : List.of("", "json", "table", "fields")) {
                var formatted = line.withFormat(format);
                runOk(cli, RESET);
                var expected = cli.etcdctl(formatted);
                runOk(cli, RESET);
                recordDifference(
                        formatted,
                        maskIdsAndRevisions(expected, format),
                        maskIdsAndRevisions(cli.ceteractl(formatted), format));
            }
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void helpIsPrintedForTheSameCommandsAsInEtcdctl() throws Exception {
        var cli = startMember(Program.underTest());
        for (var line : HELP_COMMANDS) {
            compare(cli, line);
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void launcherScriptMatchesInProcessRunInAnyLocale() throws Exception {
        var cli = startMember(Program.underTest());
        runOk(cli, Line.of("put käse brie"));
        for (var line : Line.parseAll("version\nget käse\nget käse -w json\nget a b c")) {
            // A JVM would decode the key wrongly in the C locale, and in one that is not installed: ssh forwards
            // the second from a Mac.
            for (var locale : List.of(Map.of("LC_ALL", "C"), Map.of("LC_ALL", "", "LC_CTYPE", "UTF-8"))) {
                assertThat(runScript(cli, locale, line)).as(locale.toString()).isEqualTo(cli.ceteractl(line));
            }
        }
    }

    private static Result runScript(CommandLines cli, Map<String, String> environment, Line line)
            throws IOException, InterruptedException {
        return runScript(cli, "exec \"$0\" \"$@\"", environment, line);
    }

    /// @param shellCommand a shell command, in which the script is `$0` and the arguments are `$@`
    private static Result runScript(CommandLines cli, String shellCommand, Map<String, String> environment, Line line)
            throws IOException, InterruptedException {
        var script = Path.of(Program.cetera().command().getFirst()).resolveSibling("ceteractl");
        var variables = new HashMap<>(environment);
        variables.put("CETERA_BUILD", "never");
        variables.put("CETERACTL_OUTPUT_RELEASE", "3.3");
        return cli.runProcess(List.of("bash", "-c", shellCommand, script.toString()), variables, line);
    }

    @Test
    void binaryKeysAreAcceptedFromArgumentsAndStdin() throws Exception {
        var cli = startMember(Program.underTest());
        var put = runScript(cli, "exec \"$0\" \"$@\" $'\\376' v", Map.of(), Line.of("put"));
        assertThat(put.code()).as(put.toString()).isZero();
        var txn = runScript(cli, "printf '\\nput \\377 v\\n\\n\\n' | \"$0\" \"$@\"", Map.of(), Line.of("txn"));
        assertThat(txn.code()).as(txn.toString()).isZero();
        assertThat(cli.ceteractl(Line.of("get '' --prefix --keys-only --hex")).out())
                .isEqualTo("\\xfe\n\n\\xff\n\n");
    }

    /// In some containers the JVM warns at each start. Here it warns that large pages are unavailable.
    @Test
    void jvmWarningsStayOutOfStdout() throws Exception {
        var cli = startMember(Program.underTest());
        runOk(cli, Line.of("put a v"));
        var result = runScript(cli, Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseLargePages"), Line.of("get a"));
        assertThat(result.out()).isEqualTo("a\nv\n");
    }

    @Test
    void lockChildProcessInheritsTheUsersJavaHomeAndLocale() throws Exception {
        var cli = startMember(Program.underTest());
        var result = runScript(cli, Map.of("JAVA_HOME", "/x", "LC_ALL", "POSIX"), Line.of("lock l env"));
        assertThat(result.out().lines()).contains("JAVA_HOME=/x", "LC_ALL=POSIX");
    }

    @Test
    void snapshotStatusRestoreAndDefragWorkOnGoEtcdFiles() throws Exception {
        var etcd = scope.closing(Member.create(scope.directory(), "origin"));
        etcd.start(Program.etcd());
        var cli = new CommandLines(etcd.endpoint(), scope.directory());
        populate(cli);
        var etcdctlSnapshot = scope.directory().resolve("theirs.db");
        var ceteractlSnapshot = scope.directory().resolve("ours.db");
        assertThat(cli.etcdctl(Line.of("snapshot save " + etcdctlSnapshot)).code())
                .isZero();
        runOk(cli, Line.of("snapshot save " + ceteractlSnapshot));
        var keys = cli.etcdctl(Line.of("get '' --prefix"));
        etcd.terminate();

        for (var file :
                List.of(etcdctlSnapshot, ceteractlSnapshot, etcd.dataDir().resolve("member/snap/db"))) {
            for (var format : FORMATS) {
                compare(cli, Line.of("snapshot status " + file).withFormat(format));
            }
        }
        assertThat(differences).isEmpty();

        runOk(cli, Line.of("defrag --data-dir " + etcd.dataDir()));
        etcd.start(Program.etcd());
        assertThat(cli.etcdctl(Line.of("get '' --prefix"))).isEqualTo(keys);

        var restored = scope.closing(Member.create(scope.directory(), "default"));
        runOk(cli, Line.of("snapshot restore " + etcdctlSnapshot + " --data-dir=" + restored.dataDir()));
        restored.start(Program.etcd());
        assertThat(new CommandLines(restored.endpoint(), scope.directory()).etcdctl(Line.of("get '' --prefix")))
                .isEqualTo(keys);
    }

    /// The disk is one page, in the command's own mount namespace.
    @Test
    void snapshotSaveOnAFullDiskLeavesNoPartialFile() throws Exception {
        var cli = startMember(Program.underTest());
        var disk = Files.createDirectory(scope.directory().resolve("disk"));
        var script = """
                exec unshare --mount bash -c 'mount -t tmpfs -o size=4k none "$DISK" || exit
                  "$@"; code=$?; echo "files: [$(ls -A "$DISK")]"; exit $code' - "$0" "$@"
                """;
        var result = runScript(cli, script, Map.of("DISK", disk.toString()), Line.of("snapshot save " + disk + "/x"));
        assertThat(result.code()).isEqualTo(5);
        assertThat(result.err()).endsWith("Error: No space left on device\n");
        assertThat(result.out()).endsWith("files: []\n");
    }

    /// Covers a long-running command too, because those use a different client.
    @Test
    void insecureSkipTlsVerifyAcceptsAnUnknownCa() throws Exception {
        var ca = new TestCa(scope.directory(), "authority");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var clusterTls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var member = scope.closing(Member.create(scope.directory(), "solo", clusterTls));
        member.start(Program.underTest(), "--client-cert-auth=false");
        var cli = new CommandLines(member.endpoint(), scope.directory());
        for (var line : Line.parseAll("get a --insecure-skip-tls-verify\nlock l true --insecure-skip-tls-verify")) {
            assertTimeoutPreemptively(TIMEOUT, () -> runOk(cli, line));
        }
    }

    private void compare(CommandLines cli, Line line) throws IOException, InterruptedException {
        recordDifference(line, cli.etcdctl(line), cli.ceteractl(line));
    }

    private void recordDifference(Line line, Result etcdctl, Result ceteractl) {
        var expected = normalize(etcdctl);
        var actual = normalize(ceteractl);
        if (expected.equals(actual)) {
            return;
        }
        boolean bothRefuse = expected.code() != 0 && expected.code() == actual.code();
        EXPECTED_DIFFERENCES.stream()
                .filter(_ -> bothRefuse || !line.args().startsWith("txn"))
                .filter(difference -> Pattern.matches(difference.commandPattern(), line.args()))
                .findFirst()
                .ifPresentOrElse(
                        observedDifferences::add,
                        () -> differences.add(line + "\netcdctl:   " + expected + "\nceteractl: " + actual));
    }

    /// Masks the program name, durations, and the final periods that 3.4 removed from errors. Of a
    /// help page only the command's name is kept: the descriptions differ, and 3.4 has more flags in another order.
    private static Result normalize(Result result) {
        var out = result.out().startsWith("NAME:\n") ? result.out().split(" - ", 2)[0] : result.out();
        return new Result(result.code(), normalize(out), normalize(result.err()).replaceAll("(?m)\\.$", ""));
    }

    private static String normalize(String text) {
        var renamed = text.replace("ceteractl", "etcdctl");
        var masked = renamed.replaceAll("\\d+(\\.\\d+)?(ms|µs|Âµs|s)\\b", "TIME");
        // A table's width depends on the durations in it.
        return masked.equals(renamed) ? renamed : masked.replaceAll("-{2,}| {2,}", " ");
    }

    /// Masks revisions and lease IDs, which differ between runs.
    private static Result maskIdsAndRevisions(Result result, String format) {
        var out = format.isEmpty()
                ? result.out().replaceAll("[0-9a-f]{16}", "ID")
                : result.out().replaceAll("\\d+", "#");
        return new Result(result.code(), out, result.err());
    }
}

package dev.cetera.lab.interop.ctl;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The commands that run until they are stopped. ceteractl and Debian's etcdctl run against one
/// member, and must print, copy and exit in the same way.
@Tag("interop")
class LongRunningCommandsInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long EXIT_TIMEOUT_SECONDS = 60;
    /// The exit code of a process that this signal ended.
    private static final int SIGPIPE = 128 + 13;

    private static final int SIGTERM = 128 + 15;

    private static final Pattern WATCHER_GAUGE = Pattern.compile("(?m)^etcd_debugging_mvcc_watcher_total (\\d+)");

    /// The last value that each of [#WATCHES] receives.
    private static final String LAST_VALUE = "last";

    /// A command that runs until it is stopped.
    ///
    /// @param args separated by spaces; a `+` stands for a space within an argument
    /// @param input a line of standard input; empty for none
    private record Invocation(String args, String input, Map<String, String> environment) {
        static Invocation of(String args) {
            return new Invocation(args, "", Map.of());
        }

        Invocation withInput(String line) {
            return new Invocation(args, line, environment);
        }

        Invocation withEnvironment(Map<String, String> variables) {
            return new Invocation(args, input, variables);
        }
    }

    private static final List<Invocation> WATCHES = List.of(
            Invocation.of("watch w/1"),
            Invocation.of("watch w/1 -w json"),
            Invocation.of("watch w/1 -w fields"),
            Invocation.of("watch w/1 w/3"),
            Invocation.of("watch w/ --prefix"),
            Invocation.of("watch w/ --prefix --prev-kv"),
            Invocation.of("watch w/ --prefix --prev-kv -w json"),
            Invocation.of("watch w/ --prefix --prev-kv -w fields"),
            Invocation.of("watch w/1 --rev 3 --prev-kv"),
            Invocation.of("watch --rev=2 w/ --prefix -w json"),
            Invocation.of("watch w/ --prefix --hex"),
            Invocation.of("watch w/1 -- echo seen"),
            Invocation.of("watch w/1 w/3 --prev-kv -- sh -c env+|+grep+^ETCD_WATCH+|+sort"),
            Invocation.of("watch").withEnvironment(Map.of("ETCDCTL_WATCH_KEY", "w/1")),
            Invocation.of("watch -w json")
                    .withEnvironment(Map.of("ETCDCTL_WATCH_KEY", "w/1", "ETCDCTL_WATCH_RANGE_END", "w/3")),
            Invocation.of("watch --prefix -- echo seen").withEnvironment(Map.of("ETCDCTL_WATCH_KEY", "w/")),
            Invocation.of("watch -i").withInput("watch w/1"),
            Invocation.of("watch -i").withInput("watch w/ --prefix --prev-kv"),
            Invocation.of("watch -i -w json").withInput("watch --rev=3 w/1 w/3"),
            Invocation.of("watch -i").withInput("watch w/1 -- echo seen"),
            Invocation.of("watch -i").withInput("watch").withEnvironment(Map.of("ETCDCTL_WATCH_KEY", "w/1")));

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    /// For all tests that leave it running, and neither count its revisions nor look at all of its keys.
    private static Member shared;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        shared = SCOPE.closing(Member.create(SCOPE.directory(), "shared")).start(Program.underTest());
    }

    private Member startMember(String name) throws IOException, InterruptedException {
        return scope.closing(Member.create(scope.directory(), name)).start(Program.underTest());
    }

    private CommandLines cli(Member member) {
        return new CommandLines(member.endpoint(), scope.directory());
    }

    private static void runOk(CommandLines cli, String... commands) {
        for (var command : commands) {
            var result = cli.ceteractl(Line.of(command));
            assertThat(result.code()).as(command + ": " + result).isZero();
        }
    }

    private static List<String> etcdctl() {
        return List.of("etcdctl");
    }

    private static List<String> ceteractl() {
        var server = Path.of(Program.cetera().command().getFirst());
        return List.of(server.resolveSibling("ceteractl").toString());
    }

    /// A command that runs until the test ends, with what it has printed so far.
    private record RunningCommand(Invocation invocation, Process process, Path out, Path err) implements AutoCloseable {
        String stdout() throws IOException {
            return Files.readString(out, StandardCharsets.ISO_8859_1);
        }

        String stderr() throws IOException {
            return Files.readString(err, StandardCharsets.UTF_8).replaceAll("(?m)^\\{\"level\":.*\\R", "");
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    private static ProcessBuilder builder(Member member, List<String> program, Invocation invocation) {
        var command = new ArrayList<>(program);
        command.add("--endpoints=" + member.endpoint());
        Arrays.stream(invocation.args().split(" ", -1))
                .map(word -> word.replace('+', ' '))
                .forEach(command::add);
        var builder = new ProcessBuilder(command);
        builder.environment().putAll(Map.of("ETCDCTL_API", "3", "CETERA_BUILD", "never"));
        builder.environment().putAll(invocation.environment());
        return builder;
    }

    private RunningCommand start(Member member, List<String> program, Invocation invocation) throws IOException {
        var out = Files.createTempFile(scope.directory(), "standing-", ".out");
        var err = Files.createTempFile(scope.directory(), "standing-", ".err");
        var builder = builder(member, program, invocation)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        var started = scope.closing(new RunningCommand(invocation, builder.start(), out, err));
        if (!invocation.input().isEmpty()) {
            // Left open: at the end of the input an interactive watch ends.
            var in = started.process().getOutputStream();
            in.write((invocation.input() + "\n").getBytes(StandardCharsets.UTF_8));
            in.flush();
        }
        return started;
    }

    private static int watcherCount(Member member) throws IOException, InterruptedException {
        var matcher = WATCHER_GAUGE.matcher(member.get("/metrics").body());
        return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
    }

    @Test
    void everyWatchVariantPrintsTheSameAsEtcdctl() throws Exception {
        var member = startMember("solo");
        var cli = cli(member);
        runOk(cli, "put w/1 a", "put w/2 b", "del w/1");
        var etcdctlRuns = new ArrayList<RunningCommand>();
        var ceteractlRuns = new ArrayList<RunningCommand>();
        for (var invocation : WATCHES) {
            etcdctlRuns.add(start(member, etcdctl(), invocation));
            ceteractlRuns.add(start(member, ceteractl(), invocation));
        }
        Await.await("watchers", TIMEOUT, () -> watcherCount(member) == 2 * WATCHES.size());
        runOk(cli, "put w/1 one", "put w/1 two", "put w/2 three", "put w/2 bin\u0001\"q\"", "del w/2", "put v no");
        assertThat(cli.ceteractl(new Line("txn", "\nput w/2 x\nput w/9 y\n\n\n"))
                        .code())
                .isZero();
        runOk(cli, "put w/1 " + LAST_VALUE);

        for (int i = 0; i < WATCHES.size(); i++) {
            var expected = etcdctlRuns.get(i);
            var actual = ceteractlRuns.get(i);
            var name = WATCHES.get(i).toString();
            Await.await(name, TIMEOUT, () -> hasPrintedLastEvent(expected) && hasPrintedLastEvent(actual));
            // A program that was started may still be printing what the last event made it print.
            Await.await(
                    name + ":\n" + expected.stdout() + "\n" + actual.stdout(),
                    TIMEOUT,
                    () -> expected.stdout().equals(actual.stdout()));
            assertThat(actual.stderr()).as(name).isEqualTo(expected.stderr());
            assertThat(actual.process().isAlive()).isTrue();
        }
    }

    /// Values are in Base64 in JSON, and in hexadecimal with `--hex`.
    private static boolean hasPrintedLastEvent(RunningCommand watch) throws IOException {
        var output = watch.stdout();
        return output.contains(LAST_VALUE) || output.contains("bGFzdA==") || output.contains("\\x6c\\x61\\x73\\x74");
    }

    @Test
    void watchOfACompactedRevisionFailsLikeEtcdctl() throws Exception {
        var member = startMember("solo");
        var cli = cli(member);
        runOk(cli, "put w/1 a", "put w/1 b", "put w/1 c", "compaction 4");
        for (var format : List.of("", "json", "fields")) {
            var line = Line.of("watch w/1 --rev 2").withFormat(format);
            var etcdctlRun = cli.etcdctl(line);
            assertThat(cli.ceteractl(line)).as(line.args()).isEqualTo(etcdctlRun);
            assertThat(etcdctlRun.err()).contains("required revision has been compacted");
        }
    }

    /// The watches that end with it print no error.
    @Test
    void interactiveWatchExitsAtEndOfInput() throws Exception {
        var cli = cli(shared);
        for (var format : List.of("", "json")) {
            var line = new Line("watch -i", "watch w/1\nwatch w/ --prefix\n").withFormat(format);
            assertThat(cli.ceteractl(line)).isEqualTo(cli.etcdctl(line));
        }
    }

    private static RunningCommand awaitExit(RunningCommand command) throws InterruptedException {
        assertThat(command.process().waitFor(EXIT_TIMEOUT_SECONDS, SECONDS))
                .as(command.invocation().args())
                .isTrue();
        return command;
    }

    /// A program that a watch starts and that fails ends the watch.
    @Test
    @Tag("release")
    void watchExitsLikeEtcdctlWhenItsExecCommandFails() throws Exception {
        var member = shared;
        Await.await("no watcher", TIMEOUT, () -> watcherCount(member) == 0);
        for (var line : List.of(
                "watch w/1 -- false",
                "watch w/1 -- sh -c kill+-9+$$",
                "watch w/1 -- nosuchprogram a",
                "watch w/1 -- /nosuch/program")) {
            var watchersBefore = watcherCount(member);
            var etcdctlRun = start(member, etcdctl(), Invocation.of(line));
            var ceteractlRun = start(member, ceteractl(), Invocation.of(line));
            Await.await("two watchers", TIMEOUT, () -> watcherCount(member) == watchersBefore + 2);
            runOk(cli(member), "put w/1 a");
            assertThat(awaitExit(ceteractlRun).process().exitValue())
                    .as(line)
                    .isEqualTo(awaitExit(etcdctlRun).process().exitValue());
            assertThat(ceteractlRun.stdout()).isEqualTo(etcdctlRun.stdout());
            assertThat(ceteractlRun.stderr()).isEqualTo(etcdctlRun.stderr());
            Await.await("no watcher", TIMEOUT, () -> watcherCount(member) == 0);
        }
    }

    /// Ctrl-C reaches both processes, but a shell continues if its child exits with a code instead of by the signal.
    @Test
    void sigintAlsoEndsTheCallingShellScript() throws Exception {
        for (var program : List.of(etcdctl(), ceteractl())) {
            Await.await("no watcher", TIMEOUT, () -> watcherCount(shared) == 0);
            // In a group of its own, where interrupts are not ignored, however the tests were started.
            var script = new ArrayList<>(
                    List.of("env", "--default-signal=INT", "setsid", "--wait", "bash", "-c", "\"$0\" \"$@\"; echo on"));
            script.addAll(program);
            var watch = start(shared, script, Invocation.of("watch w/1"));
            Await.await("a watcher", TIMEOUT, () -> watcherCount(shared) == 1);
            var interrupt = "kill -INT -- -" + watch.process().pid();
            assertThat(new ProcessBuilder("bash", "-c", interrupt).start().waitFor())
                    .isZero();
            assertThat(awaitExit(watch).stdout()).as(program.toString()).isEmpty();
        }
    }

    /// As behind `| head -1`, once that has its line.
    @Test
    void commandExitsWithSigpipeWhenStdoutIsClosed() throws Exception {
        var member = shared;
        var cli = cli(member);
        for (var program : List.of(etcdctl(), ceteractl())) {
            // It is renewed, and that is printed, every 10 s: the first time may come before the pipe is closed.
            var lease = cli.ceteractl(Line.of("lease grant 30")).out().split(" ", -1)[1];
            for (var line : List.of("lease keep-alive " + lease, "watch w/1", "elect -l w")) {
                var process = builder(member, program, Invocation.of(line))
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
                scope.closing(process::destroyForcibly);
                process.getInputStream().close();
                Await.await(program + " " + line, TIMEOUT, () -> {
                    runOk(cli, "put w/1 a");
                    return !process.isAlive();
                });
                assertThat(process.exitValue()).as(program + " " + line).isEqualTo(SIGPIPE);
            }
        }
    }

    /// Takes a lock and runs a command under it that waits until the file exists.
    private RunningCommand startLock(Member member, List<String> program, String args, Path releaseFile)
            throws IOException {
        var childScript = "echo begun; until test -e " + releaseFile + "; do sleep 0.1; done; echo ended";
        var lock =
                start(member, program, Invocation.of(args + " -- timeout 60 sh -c " + childScript.replace(' ', '+')));
        Await.await("begun", TIMEOUT, () -> lock.stdout().equals("begun\n"));
        return lock;
    }

    /// The command must not continue without the lock.
    @Test
    void lockIsHeldAfterSigtermUntilItsCommandExits() throws Exception {
        var member = shared;
        var cli = cli(member);
        for (var program : List.of(etcdctl(), ceteractl())) {
            var releaseFile = scope.directory().resolve("may-end");
            var lock = startLock(member, program, "lock l", releaseFile);
            lock.process().destroy();
            assertThat(lock.process().waitFor(1, SECONDS)).isFalse();
            assertThat(readKeyValues(cli, "l/", "")).hasSize(1);

            Files.createFile(releaseFile);
            assertThat(awaitExit(lock).process().exitValue()).isZero();
            assertThat(lock.stdout()).isEqualTo("begun\nended\n");
            assertThat(readKeyValues(cli, "l/", "")).isEmpty();
            Files.delete(releaseFile);
        }
    }

    /// The unlock would be retried for the lock's whole TTL. A signal limits it to 10 s.
    @Test
    @Tag("release")
    void sigtermAbortsAnUnlockThatGetsNoResponse() throws Exception {
        var member = startMember("solo");
        var releaseFile = scope.directory().resolve("may-end");
        var lock = startLock(member, ceteractl(), "lock l --ttl 600", releaseFile);
        member.kill();
        Files.createFile(releaseFile);
        Await.await(
                "the lock is being freed",
                TIMEOUT,
                () -> lock.process().descendants().findAny().isEmpty());
        lock.process().destroy();
        assertThat(awaitExit(lock).process().exitValue()).isEqualTo(SIGTERM);
    }

    @Test
    void sigtermAtThePasswordPromptExitsAtOnce() throws Exception {
        var member = shared;
        for (var line : List.of("lock l --user root", "elect e v --user root")) {
            var prompting = start(member, ceteractl(), Invocation.of(line));
            Await.await(line, TIMEOUT, () -> prompting.stdout().equals("Password: "));
            prompting.process().destroy();
            assertThat(prompting.process().waitFor(9, SECONDS)).as(line).isTrue();
        }
    }

    @Test
    void makeMirrorCopiesExistingKeysAndChangesUnderThePrefix() throws Exception {
        var source = startMember("source");
        var destination = startMember("destination");
        var sourceCli = cli(source);
        var destinationCli = cli(destination);
        for (int i = 0; i < 30; i++) {
            runOk(sourceCli, "put m/" + i + " " + i);
        }
        runOk(sourceCli, "put other x", "put m/1 again", "del m/2");
        runOk(destinationCli, "put theirs/stays y", "put ours/stays y", "put gone z");
        var address = " " + destination.endpoint();
        start(source, etcdctl(), Invocation.of("make-mirror --prefix m/ --dest-prefix theirs/" + address));
        start(source, ceteractl(), Invocation.of("make-mirror --prefix m/ --dest-prefix ours/" + address));
        start(source, ceteractl(), Invocation.of("make-mirror --prefix m/ --no-dest-prefix" + address));
        start(source, ceteractl(), Invocation.of("make-mirror --prefix m/" + address));
        Await.await("mirrors", TIMEOUT, () -> watcherCount(source) == 4);
        runOk(sourceCli, "put m/3 changed", "del m/4", "put m/5 x", "del m/5", "put other y");
        assertThat(sourceCli
                        .ceteractl(new Line("txn", "\nput m/6 t\ndel m/7\nput m/new n\n\n\n"))
                        .code())
                .isZero();
        runOk(sourceCli, "del m/10 m/12", "put m/" + LAST_VALUE + " z");

        var sourceKeys = readKeyValues(sourceCli, "m/", "m/");
        assertThat(sourceKeys).hasSize(26).containsEntry("new", "n").containsEntry("1", "again");
        Await.await(
                "the last change",
                TIMEOUT,
                () -> readKeyValues(destinationCli, "m/", "m/").containsKey(LAST_VALUE)
                        && readKeyValues(destinationCli, LAST_VALUE, "").containsKey(LAST_VALUE)
                        && readKeyValues(destinationCli, "ours/", "ours/").containsKey(LAST_VALUE)
                        && readKeyValues(destinationCli, "theirs/", "theirs/").containsKey(LAST_VALUE));
        var expected = new TreeMap<String, String>();
        expected.put("gone", "z");
        expected.put("ours/stays", "y");
        expected.put("theirs/stays", "y");
        sourceKeys.forEach((key, value) -> {
            expected.put(key, value);
            List.of("m/", "ours/", "theirs/").forEach(prefix -> expected.put(prefix + key, value));
        });
        assertThat(readKeyValues(destinationCli, "''", "")).isEqualTo(expected);
    }

    /// @param strippedPrefix the prefix to remove from the returned keys
    private static Map<String, String> readKeyValues(CommandLines cli, String prefix, String strippedPrefix) {
        var result = cli.ceteractl(Line.of("get " + prefix + " --prefix"));
        assertThat(result.code()).isZero();
        var keyValues = new TreeMap<String, String>();
        var outputLines = result.out().lines().toList();
        for (int i = 0; i < outputLines.size(); i += 2) {
            keyValues.put(outputLines.get(i).substring(strippedPrefix.length()), outputLines.get(i + 1));
        }
        return keyValues;
    }
}

package dev.cetera.lab.interop.ctl;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What `lock` and `elect` do when they lose their key, and when they keep it through a fault.
@Tag("interop")
class LostLockInteropTest {
    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Cluster cluster;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void startCluster() throws IOException {
        cluster = SCOPE.closing(Cluster.of(SCOPE.directory(), 3)).start(Collections.nCopies(3, Program.etcd("3.7")));
    }

    /// Runs a line of bash in the test's directory, with ceteractl as `$CTL` and the script in the file `job`.
    private Process start(List<Member> endpoints, String line, String script) throws IOException {
        Files.writeString(file("job"), script);
        var builder = new ProcessBuilder("bash", "-c", line)
                .directory(scope.directory().toFile())
                .redirectErrorStream(true)
                .redirectOutput(file("output").toFile());
        var environment = builder.environment();
        environment.put("CETERA_BUILD", "never");
        environment.put("CTL", Program.repository().resolve("bin/ceteractl").toString());
        environment.put(
                "ETCDCTL_ENDPOINTS", endpoints.stream().map(Member::endpoint).collect(Collectors.joining(",")));
        var process = builder.start();
        scope.closing(() -> {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        });
        return process;
    }

    private Client connect(Member member) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
    }

    private Path file(String name) {
        return scope.directory().resolve(name);
    }

    private static void await(String description, Callable<Boolean> condition) {
        Await.await(description, Cluster.WAIT_TIMEOUT, condition);
    }

    private long awaitPid(String name) throws IOException {
        await(
                name,
                () -> Files.exists(file(name)) && Files.readString(file(name)).endsWith("\n"));
        return Long.parseLong(Files.readString(file(name)).strip());
    }

    /// Returns the process that has written its ID to the file.
    private ProcessHandle awaitProcess(String name) throws IOException {
        var process = ProcessHandle.of(awaitPid(name)).orElseThrow();
        scope.closing(process::destroyForcibly);
        return process;
    }

    private String outputAfterExit(Process process, int code) throws Exception {
        assertThat(process.waitFor(Cluster.WAIT_TIMEOUT.toSeconds(), SECONDS)).isTrue();
        var output = Files.readString(file("output"));
        assertThat(process.exitValue()).as(output).isEqualTo(code);
        return output;
    }

    @Test
    void theCommandAndItsDescendantsHaveEndedWhenTheNextHolderHasTheLock() throws Exception {
        var endpoint = cluster.membersExcept(cluster.leader()).getFirst();
        var lock = start(List.of(endpoint), "exec $CTL lock hang sh job", """
                (env -i setsid sh -c 'trap "" TERM; echo $$ >orphan; exec sleep 600' &)
                sh -c 'trap "" TERM; echo $$ >stubborn; while :; do sleep 1; done' &
                trap 'touch terminated; exit 0' TERM
                echo $$ >command
                wait
                """);
        var processes = List.of(awaitProcess("command"), awaitProcess("stubborn"), awaitProcess("orphan"));
        var session = scope.closing(Session.open(connect(cluster.leader())));

        endpoint.suspend();
        try (var _ = new Mutex(session, "hang").lock()) {
            // The second is for a busy host to schedule the processes.
            Await.await(
                    "all have ended",
                    Duration.ofSeconds(1),
                    () -> processes.stream().noneMatch(ProcessHandle::isAlive));
            assertThat(outputAfterExit(lock, 1)).contains("the lock is lost", "the command was ended", "--ttl");
        } finally {
            endpoint.resume();
        }
        assertThat(file("terminated")).exists();
    }

    @Test
    void aDeletedKeyEndsTheCommandButNoOtherChildOfTheCallingShell() throws Exception {
        var lock = start(
                cluster.members(),
                "sleep 600 & echo $! >bystander; exec $CTL lock --ttl 600 deleted sh job",
                "trap 'sleep 1; touch cleaned; exit 0' TERM; sleep 600 & echo $$ >command; wait");
        var bystander = awaitProcess("bystander");
        var command = awaitProcess("command");

        connect(cluster.leader()).kv().delete(KeyRange.prefix("deleted/"));

        assertThat(outputAfterExit(lock, 1)).contains("is gone", "the command was ended");
        assertThat(file("cleaned")).exists();
        assertThat(command.isAlive()).isFalse();
        assertThat(bystander.info().command()).as("not even a zombie").isPresent();
    }

    /// An orphan is a zombie until its new parent reaps it, which the first process of a container may never do.
    private static void awaitEnd(ProcessHandle... processes) {
        await(
                "all have ended",
                () -> Stream.of(processes)
                        .allMatch(process -> process.info().command().isEmpty()));
    }

    @Test
    void aKilledLockTakesTheCommandAndItsDescendantsWithItButNoOtherChildOfTheCallingShell() throws Exception {
        // `lock` reaps the brief orphan, and lists the other in the same step. The second one shows that it is done.
        var lock =
                start(cluster.members(), "sleep 600 & echo $! >bystander; exec $CTL lock --ttl 600 killed sh job", """
                (env -i setsid sleep 600 & echo $! >orphan)
                for step in 1 2; do
                    (sleep 0.1 & echo $! >brief)
                    while test -e /proc/$(cat brief); do sleep 0.05; done
                done
                env -i sh -c 'trap "" TERM; sleep 600 & echo $! >grandchild; wait' &
                echo $$ >command
                wait
                """);
        var bystander = awaitProcess("bystander");
        var command = awaitProcess("command");
        var grandchild = awaitProcess("grandchild");
        var orphan = awaitProcess("orphan");

        lock.destroyForcibly();

        awaitEnd(command, grandchild, orphan);
        assertThat(bystander.info().command()).as("not even a zombie").isPresent();
    }

    @Test
    void aDescendantInAnotherGroupEndsWhenTheGroupOfTheLockIsKilled() throws Exception {
        var _ = start(
                cluster.members(),
                "exec setsid sh -c 'echo $$ >group; exec $CTL lock --ttl 600 group sh job'",
                "setsid sh -c 'echo $$ >detached; exec sleep 600' & wait");
        var detached = awaitProcess("detached");

        var kill = new ProcessBuilder("bash", "-c", "kill -KILL -- -" + awaitPid("group")).start();

        assertThat(kill.waitFor()).isZero();
        awaitEnd(detached);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock --ttl 600 held", "elect held me"})
    void aHolderWithoutACommandFailsWhenItsKeyIsDeleted(String arguments) throws Exception {
        var holder = start(cluster.members(), "exec $CTL " + arguments, "");
        await("the key is printed", () -> Files.readString(file("output")).contains("held/"));

        connect(cluster.leader()).kv().delete(KeyRange.prefix("held/"));

        assertThat(outputAfterExit(holder, 1)).endsWith("session expired\n");
    }

    @Test
    void aChangeOfLeaderEndsNothing() throws Exception {
        var lock = start(
                cluster.members(),
                "exec $CTL lock failover sh job",
                "echo $$ >command; until test -e done; do sleep 0.1; done");
        var _ = awaitProcess("command");

        cluster.moveLeader(cluster.membersExcept(cluster.leader()).getFirst());
        var leader = cluster.leader();
        leader.kill();
        try {
            // A lease with the lock's default TTL is the clock: once it has expired, the lock's has been renewed.
            var client = connect(cluster.leader());
            long lease = client.lease().grant(Duration.ofSeconds(10)).id();
            await("one TTL has passed", () -> client.lease().timeToLive(lease).ttl() < 0);
            Files.createFile(file("done"));
            assertThat(outputAfterExit(lock, 0)).isEmpty();
        } finally {
            leader.start(leader.program());
        }
    }

    @Test
    void theCommandReadsItsTerminal() throws Exception {
        var lock = start(
                cluster.members(),
                "exec script -qec \"$CTL lock terminal sh job\" /dev/null",
                "echo $$ >command; read line </dev/tty; echo got $line");
        var _ = awaitProcess("command");

        lock.outputWriter().append("typed\n").flush();

        assertThat(outputAfterExit(lock, 0)).contains("got typed");
    }

    @Test
    void orphansAreReapedAndOutliveACommandThatEndsUnderItsLock() throws Exception {
        var lock = start(cluster.members(), "exec $CTL lock daemon sh job", """
                (sleep 600 & echo $! >daemon)
                (sleep 0.1 & echo $! >brief)
                while test -e /proc/$(cat brief); do sleep 0.1; done
                """);
        var daemon = awaitProcess("daemon");

        assertThat(outputAfterExit(lock, 0)).isEmpty();
        assertThat(daemon.info().command()).as("not even a zombie").isPresent();
    }
}

package dev.cetera.lab.differential;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.differential.Finding.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Starts and stops the processes of one cluster, and detects their crashes. Confined to its [Deployment].
final class Processes implements AutoCloseable {
    /// The timeout for every wait. Anything longer is a hang, even on a busy machine.
    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    /// The initial polling interval. It grows because polling takes CPU time from the members.
    private static final Duration FIRST_POLL = Duration.ofMillis(10);

    private static final Duration LONGEST_POLL = Duration.ofMillis(250);

    /// Matches a Go panic, or a fatal log line in either log format.
    private static final Pattern PANIC = Pattern.compile(
            "(?m)^(?:panic: |fatal error: |\\{\"level\":\"(?:panic|fatal)\"|[-\\d]+ [:.\\d]+ C \\| |.*panic serving).*$");

    private final Side side;
    private final Path directory;
    private final Map<Integer, Member> members = new TreeMap<>();
    private final Map<Integer, Server> running = new TreeMap<>();

    /// The number of bytes of each log that have been searched for a panic.
    private final Map<Integer, Long> searchedLogBytes = new HashMap<>();

    Processes(Side side, Path directory) throws IOException {
        this.side = side;
        this.directory = Files.createDirectories(directory);
        for (int number = 1; number <= Topology.MAX_MEMBERS; number++) {
            Member member = Member.create(directory, "m" + number);
            member.omitInitialCluster();
            members.put(number, member);
        }
    }

    Path directory() {
        return directory;
    }

    Member member(int number) {
        return Objects.requireNonNull(members.get(number));
    }

    Set<Integer> running() {
        return Set.copyOf(running.keySet());
    }

    /// Returns the server that the member is running, or null if it is stopped.
    @Nullable
    Server server(int number) {
        return running.get(number);
    }

    void launch(int number, Server server, Program program, List<String> flags) throws IOException {
        member(number).launch(program, flags.toArray(String[]::new));
        running.put(number, server);
    }

    void terminate(int number) throws InterruptedException {
        checkForCrash();
        running.remove(number);
        try {
            member(number).terminate();
        } catch (AssertionError e) {
            throw failure(Kind.TIMEOUT, "stop", String.valueOf(e.getMessage()));
        }
        searchLog(number);
    }

    void kill(int number) throws InterruptedException {
        running.remove(number);
        member(number).kill();
    }

    /// Allows a member to exit by itself, as a removed member does.
    void expectExit(int number) {
        running.remove(number);
    }

    /// Runs an offline tool, and returns its standard output.
    String run(List<String> command) throws IOException, InterruptedException {
        Path output = directory.resolve("tool.out");
        Path errors = directory.resolve("tool.err");
        var builder =
                new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
        builder.environment().put("ETCDCTL_API", "3");
        Process tool = builder.start();
        if (!tool.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            tool.destroyForcibly().waitFor();
            throw failure(Kind.TIMEOUT, "tool", command + " did not end");
        }
        if (tool.exitValue() != 0) {
            throw failure(Kind.CRASH, "tool", command + " failed: " + Files.readString(errors));
        }
        return Files.readString(output);
    }

    /// Polls `pendingReason` until it returns null. A non-null result describes what is still pending.
    void await(String subject, Supplier<@Nullable String> pendingReason) {
        long start = System.nanoTime();
        long pause = FIRST_POLL.toNanos();
        for (String reason = pendingReason.get(); reason != null; reason = pendingReason.get()) {
            checkForExit();
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw failure(Kind.TIMEOUT, subject, reason);
            }
            LockSupport.parkNanos(pause);
            pause = Math.min(2 * pause, LONGEST_POLL.toNanos());
        }
    }

    /// Checks all running members for a crash.
    ///
    /// @throws ReplayException if a member has exited or logged a panic
    void checkForCrash() {
        checkForExit();
        running.keySet().forEach(this::searchLog);
    }

    void checkForExit() {
        running.forEach((number, server) -> {
            if (!member(number).isAlive()) {
                searchLog(number);
                throw crash(number, "exited; its log ends:\n" + member(number).logTail());
            }
        });
    }

    private void searchLog(int number) {
        try {
            Member member = member(number);
            long length = member.logLength();
            var panic = PANIC.matcher(member.logFrom(searchedLogBytes.getOrDefault(number, 0L)));
            if (panic.find()) {
                throw crash(number, "logged: " + panic.group());
            }
            searchedLogBytes.put(number, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ReplayException crash(int number, String details) {
        String text = "m" + number + " " + details;
        if (details.contains("address already in use")) {
            // Another process took the port while the member was down.
            return failure(Kind.TIMEOUT, "port", text);
        }
        return failure(Kind.CRASH, member(number).program().name(), text);
    }

    ReplayException failure(Kind kind, String subject, String details) {
        return new ReplayException(side, kind, subject, details);
    }

    @Override
    public void close() {
        members.values().forEach(Member::close);
    }
}

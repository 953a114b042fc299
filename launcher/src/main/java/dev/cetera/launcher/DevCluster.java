package dev.cetera.launcher;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Runs `cetera dev`: starts members with `--autopilot` as child processes, and restarts those that fail, as a service
/// manager would. Confined to the main thread.
final class DevCluster {
    private static final long POLL_MILLIS = 200;

    /// Leaves time to damage a killed member's directory, and for a signal to the process group to reach this process.
    private static final Duration RESTART_DELAY = Duration.ofSeconds(3);

    private final PrintStream out;
    private final @Nullable DevTls tls;
    private final List<DevMember> members = new ArrayList<>();
    private final List<String> flags = new ArrayList<>();
    private final BlockingQueue<Integer> signals = new LinkedBlockingQueue<>();

    private DevCluster(Outcome.Dev options, Path directory, PrintStream out) throws IOException {
        this.out = out;
        // The members' peer URLs are part of their data.
        if (Files.exists(directory.resolve("s1")) && Files.exists(directory.resolve(DevTls.CA_FILE)) != options.tls()) {
            throw new IOException(
                    "the cluster in " + directory + " was created " + (options.tls() ? "without" : "with") + " --tls");
        }
        tls = options.tls() ? DevTls.prepare(directory) : null;
        if (tls != null) {
            flags.add("--cluster-ca=" + tls.clusterCa());
        }
        for (int i = 0; i < options.members(); i++) {
            members.add(new DevMember("s" + (i + 1), directory, options.firstPort() + 2 * i, tls));
        }
        flags.add("--autopilot");
        flags.add("--initial-cluster=" + joinMembers(member -> member.name + "=" + member.peerUrl()));
        flags.addAll(options.memberFlags());
    }

    /// Runs until a signal arrives or all members have left, and returns the exit code.
    static int run(Outcome.Dev options, PrintStream out, PrintStream err) {
        try {
            checkPorts(options);
            NewPaths.check("--data-dir", Path.of(options.dataDir()));
            boolean temporary = options.dataDir().isEmpty();
            var directory = temporary
                    ? Files.createTempDirectory("cetera-dev-")
                    : Files.createDirectories(Path.of(options.dataDir()));
            try {
                return new DevCluster(options, directory, out).run();
            } finally {
                if (temporary) {
                    deleteTree(directory);
                }
            }
        } catch (IOException e) {
            err.println("cetera dev: " + Main.describeError(e));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return Main.EXIT_FATAL;
    }

    /// Fails before any member starts, because the members would contact the program that has the port.
    private static void checkPorts(Outcome.Dev options) throws IOException {
        for (int port = options.firstPort(); port < options.firstPort() + 2 * options.members(); port++) {
            try {
                new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.1")).close();
            } catch (BindException e) {
                throw new IOException(
                        "cannot listen on 127.0.0.1:" + port + ": " + e.getMessage() + "; choose another --port", e);
            }
        }
    }

    private int run() throws IOException, InterruptedException {
        Signals.installHandler(Signals.IgnoredInterrupt.HANDLED, signals::add);
        try {
            for (var member : members) {
                member.start(flags);
            }
            var signal = awaitHealthy();
            if (signal == null) {
                printEndpoints();
                signal = supervise();
            }
            return signal == null ? 0 : Main.EXIT_BY_SIGNAL + signal;
        } finally {
            for (var member : members) {
                member.stop();
            }
        }
    }

    /// Returns the signal that has ended the wait, if any.
    private @Nullable Integer awaitHealthy() throws IOException, InterruptedException {
        while (!members.stream().allMatch(member -> hasLeft(member) || member.isHealthy())) {
            var failedMember = members.stream().filter(DevCluster::hasFailed).findFirst();
            var signal = signals.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
            if (signal != null) {
                return signal;
            }
            if (failedMember.isPresent()) {
                throw new IOException(failedMember.get().name + " did not start: "
                        + failedMember.get().lastLogLine());
            }
        }
        return null;
    }

    private void printEndpoints() {
        members.removeIf(DevCluster::hasLeft);
        for (var member : members) {
            out.println(member.name + ": " + member.clientUrl() + ", peers " + member.peerUrl() + ", process "
                    + member.process().pid() + ", data " + member.dataDir + ", log " + member.logFile);
        }
        out.println("export ETCDCTL_ENDPOINTS=" + joinMembers(DevMember::clientUrl));
        if (tls != null) {
            out.println(tls.exportCommand());
        }
        out.println("A member that fails or is killed restarts after " + RESTART_DELAY.toSeconds()
                + " s. Press Ctrl-C to stop.");
    }

    /// Returns the signal, or null if all members have left.
    private @Nullable Integer supervise() throws IOException, InterruptedException {
        var restartTimes = new HashMap<DevMember, Long>();
        while (!members.isEmpty()) {
            var signal = signals.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
            if (signal != null) {
                return signal;
            }
            for (var member : List.copyOf(members)) {
                if (hasLeft(member)) {
                    out.println(member.name + " has left the cluster");
                    members.remove(member);
                } else if (hasFailed(member)) {
                    long restartAtNanos =
                            restartTimes.computeIfAbsent(member, _ -> System.nanoTime() + RESTART_DELAY.toNanos());
                    if (System.nanoTime() - restartAtNanos >= 0) {
                        int code = member.process().exitValue();
                        restartTimes.remove(member);
                        member.start(flags);
                        out.println(member.name + " exited with code " + code + ", and restarts as process "
                                + member.process().pid());
                    }
                }
            }
        }
        return null;
    }

    private static boolean hasLeft(DevMember member) {
        return !member.process().isAlive() && member.process().exitValue() == 0;
    }

    private static boolean hasFailed(DevMember member) {
        return !member.process().isAlive() && member.process().exitValue() != 0;
    }

    private String joinMembers(Function<DevMember, String> mapper) {
        return members.stream().map(mapper).collect(Collectors.joining(","));
    }

    /// Guava's `MoreFiles.deleteRecursively` fails in a temporary directory that may not be listed, as with mode 1733.
    private static void deleteTree(Path root) throws IOException {
        try (var paths = Files.walk(root)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}

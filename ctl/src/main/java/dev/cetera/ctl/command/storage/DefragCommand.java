package dev.cetera.ctl.command.storage;

import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.disk.Disk;
import dev.cetera.disk.LockedException;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import dev.cetera.schema.Backend;
import dev.cetera.schema.RecordCheck;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// The `defrag` command, which rewrites a backend without its free space: online through running members, or offline in
/// the data directory of a stopped member.
public final class DefragCommand {
    private static final Duration HINT_DELAY = Duration.ofSeconds(1);
    private static final Duration LOCK_RETRY_INTERVAL = Duration.ofMillis(50);

    static final Flag LOCK_TIMEOUT =
            Flag.duration("timeout", "0s", "time to wait for the lock on the backend file; 0 for no limit");

    public static final Command<Session> DEFRAG = Command.of(
            "defrag",
            "Reclaims free space in each endpoint's backend",
            DefragCommand::run,
            Flag.bool("cluster", false, "defragment every member of the cluster, not only --endpoints"),
            LOCK_TIMEOUT,
            Flag.text("data-dir", "", "defragment this data directory of a stopped member instead"));

    private DefragCommand() {}

    private static void run(Session session) throws CommandException, IOException, InterruptedException {
        SurplusArguments.reject(session.line(), 0);
        var directory = session.flags().text("data-dir");
        if (directory.isEmpty()) {
            defragmentOnline(session);
            return;
        }
        try {
            defragmentOffline(session, backendPath(directory));
        } catch (IOException e) {
            session.warn("Failed to defragment etcd data[" + directory + "] (" + e.getMessage() + ")");
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
    }

    private static void defragmentOnline(Session session) throws CommandException, IOException {
        var rpc = session.rpc();
        var hasFailure = false;
        for (var endpoint : session.selectedEndpoints()) {
            long startNanos = System.nanoTime();
            try {
                var _ = rpc.callAt(
                        endpoint,
                        MaintenanceGrpc.getDefragmentMethod(),
                        DefragmentRequest.getDefaultInstance(),
                        session.timeout());
                session.println("Finished defragmenting etcd member[" + endpoint + "]"
                        + durationSuffix(session, startNanos, ""));
            } catch (RpcException e) {
                hasFailure = true;
                session.warn("Failed to defragment etcd member[" + endpoint + "]"
                        + durationSuffix(session, startNanos, ".") + " (" + e.getMessage() + ")");
            }
        }
        if (hasFailure) {
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
    }

    private static String durationSuffix(Session session, long startNanos, String end) {
        return session.has(Feature.CTL_DETAILED_MESSAGES)
                ? ". took " + GoDuration.format(Duration.ofNanos(System.nanoTime() - startNanos)) + end
                : "";
    }

    static Path backendPath(String directory) throws IOException {
        var path = Path.of(directory).resolve("member").resolve("snap").resolve("db");
        if (!Files.exists(path)) {
            throw new IOException("open " + path + ": no such file or directory");
        }
        return path;
    }

    private static void defragmentOffline(Session session, Path path) throws IOException, InterruptedException {
        var hint = "waiting for etcd to close and release its lock on " + GoStrconv.quote(path.toString())
                + ". To defrag a running etcd instance, omit --data-dir.";
        try (var backend = openWhenUnlocked(session, path, hint)) {
            try (var file = backend.snapshot()) {
                RecordCheck.verify(file);
            }
            backend.defragment();
        }
    }

    /// Opens the backend, waiting until no member holds its lock. Prints `hint` if the wait exceeds a second.
    static Backend openWhenUnlocked(Session session, Path path, String hint) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        var timeout = session.flags().duration(LOCK_TIMEOUT.name());
        boolean hintPrinted = false;
        while (true) {
            try {
                return Backend.open(Disk.real(), path);
            } catch (LockedException e) {
                if (timeout.isPositive() && System.nanoTime() - startNanos > timeout.toNanos()) {
                    throw new IOException("timed out waiting for the lock on " + GoStrconv.quote(path.toString()), e);
                }
                if (!hintPrinted && System.nanoTime() - startNanos > HINT_DELAY.toNanos()) {
                    hintPrinted = true;
                    session.warn(hint);
                }
                Thread.sleep(LOCK_RETRY_INTERVAL);
            }
        }
    }
}

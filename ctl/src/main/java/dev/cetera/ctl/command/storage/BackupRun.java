package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.ArchiveCatalog;
import dev.cetera.ctl.backup.record.MetricsServer;
import dev.cetera.ctl.backup.record.Recorder;
import dev.cetera.ctl.backup.record.RecorderMetrics;
import dev.cetera.ctl.backup.record.RecorderSettings;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.endpoint.Hosts;
import dev.cetera.golang.GoStrconv;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;

/// The `backup run` command. The recorder runs on its own thread while the command's thread waits for a signal.
final class BackupRun {
    private static final Pattern HOST_AND_PORT = Pattern.compile("(.*):(\\d{1,5})");
    private static final int MAX_PORT = 65_535;
    private static final long MIN_SPOOL_BYTES = 1 << 20;

    /// Runs a recorder on the destination.
    private interface Recording {
        void run(Recorder recorder) throws IOException, InterruptedException;
    }

    private BackupRun() {}

    static void run(Session session) throws CommandException, IOException {
        var settings = settings(session);
        var recording = recording(session);
        var metrics = new RecorderMetrics();
        if (!session.flags().text("listen-metrics").isEmpty()) {
            serveMetrics(session, metrics);
        }
        var recorder = new Recorder(settings, metrics);
        var completion = new CompletableFuture<Recorder>();
        Thread.ofPlatform().name("backup").start(() -> {
            try {
                recording.run(recorder);
                completion.complete(recorder);
            } catch (Throwable e) { // the command must not outlive its recorder
                completion.completeExceptionally(e);
            }
        });
        var _ = InterruptibleWait.untilSignalOr(completion);
        recorder.stop();
        try {
            var _ = completion.join();
        } catch (CompletionException e) {
            throw switch (e.getCause()) {
                case BackupException error -> new CommandException(ExitCode.ERROR, error.getMessage());
                case IOException error -> new CommandException(ExitCode.IO, IoErrors.describe(error));
                case Recorder.UnavailableException error ->
                    new CommandException(ExitCode.BAD_CONNECTION, error.getMessage());
                case IllegalArgumentException error ->
                    CommandException.badArguments(String.valueOf(error.getMessage()));
                case null, default -> new CommandException(ExitCode.ERROR, String.valueOf(e.getCause()));
            };
        }
    }

    /// A local directory without encryption has format 1, unless it already holds an archive.
    private static Recording recording(Session session) throws CommandException, IOException {
        var location = session.flags().text("to");
        long spoolLimit = session.flags().number("spool-limit");
        session.require(spoolLimit >= MIN_SPOOL_BYTES, "--spool-limit must be at least " + MIN_SPOOL_BYTES);
        var encryption = StoreFlags.encryption(session);
        boolean remote = ObjectStore.isRemote(location);
        if (!remote) {
            NewPaths.check("--to", Path.of(location));
        }
        NewPaths.check("--spool-dir", Path.of(session.flags().text("spool-dir")));
        var store = StoreFlags.store(
                session,
                remote
                        ? location
                        : Path.of(location).toAbsolutePath().normalize().toString());
        if (!remote && !encryption.isEnabled() && !ArchiveCatalog.existsIn(store)) {
            return recorder -> recorder.run(Disk.real(), Path.of(location));
        }
        var spool = spoolRoot(session);
        return recorder -> {
            try (var archive = Archive.open(store, encryption, Disk.real(), spool)) {
                recorder.run(archive, spoolLimit);
            }
        };
    }

    /// The default has a fixed name, so that a restarted recorder finds it. Other users can predict that name.
    private static Path spoolRoot(Session session) throws CommandException, IOException {
        var spoolDir = session.flags().text("spool-dir");
        if (!spoolDir.isEmpty()) {
            return Path.of(spoolDir);
        }
        var temporary = session.terminal().temporaryDirectory();
        Path probe;
        try {
            probe = Files.createTempFile(temporary, "ceteractl-", ".tmp");
        } catch (IOException e) {
            throw IoErrors.ofTemporaryFile(e);
        }
        var uid = Files.getAttribute(probe, "unix:uid");
        Files.delete(probe);
        var root = temporary.resolve("ceteractl-spool-" + uid);
        Disk.real().createDirectories(root);
        session.require(
                Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)
                        && uid.equals(Files.getAttribute(root, "unix:uid", LinkOption.NOFOLLOW_LINKS))
                        && Disk.real().mode(root).equals(Disk.OWNER_ONLY_MODE),
                root + " is not a private directory of this user; name another with --spool-dir");
        return root;
    }

    private static RecorderSettings settings(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(session.args().isEmpty(), "backup run takes no arguments; name the directory with --to");
        session.require(!flags.text("to").isEmpty(), "backup run requires --to");
        session.require(
                flags.duration("snapshot-interval").compareTo(Duration.ofSeconds(1)) >= 0,
                "--snapshot-interval must be at least 1s");
        session.require(!flags.duration("retention").isNegative(), "--retention must not be negative");
        session.require(!flags.duration("hash-interval").isNegative(), "--hash-interval must not be negative");
        session.require(session.timeout().isPositive(), "--command-timeout must be positive");
        var cluster = session.target();
        // Reject a malformed endpoint now rather than when the recorder fails over to it.
        session.connect(cluster.withLogin(null)).close();
        var terminal = session.terminal();
        return new RecorderSettings(
                cluster,
                session.timeout(),
                flags.duration("snapshot-interval"),
                flags.duration("hash-interval"),
                flags.duration("retention"),
                line -> terminal.log('I', line),
                line -> terminal.log('W', line));
    }

    private static void serveMetrics(Session session, RecorderMetrics metrics) throws CommandException {
        var text = session.flags().text("listen-metrics");
        var flag = "--listen-metrics " + GoStrconv.quote(text);
        var matcher = HOST_AND_PORT.matcher(text);
        session.require(
                matcher.matches() && !text.contains("/") && Integer.parseInt(matcher.group(2)) <= MAX_PORT,
                flag + ": expected host:port");
        var host = matcher.group(1);
        try {
            var address = Hosts.listenAddress(host.replaceFirst("^\\[(.+)]$", "$1"), matcher.group(2));
            var server = new MetricsServer(address, metrics);
            session.onClose(server::close);
            session.log("serving metrics at http://" + host + ":" + server.port() + "/metrics");
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, flag + ": " + e.getMessage());
        }
    }
}

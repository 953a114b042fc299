package dev.cetera.launcher;

import dev.cetera.config.Clustering;
import dev.cetera.config.CommandLine;
import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Note;
import dev.cetera.config.Note.Level;
import dev.cetera.config.Note.Phase;
import dev.cetera.discovery.ClusterFullException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.disk.StandardStream;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.ClientSockets;
import dev.cetera.embed.ConfigCheck;
import dev.cetera.embed.NodeFactory;
import dev.cetera.embed.PathCheck;
import dev.cetera.embed.Standalone;
import dev.cetera.heap.HeapPlan;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.Logs;
import dev.cetera.logs.Secrets;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.RemovedException;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.tls.ServerNames;
import dev.cetera.version.Product;
import dev.cetera.version.Version;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/// The server program: parses the arguments, starts a member, and serves until a signal or a fatal error.
///
/// Confined to the main thread.
public final class Main {
    private static final Log LOG = Log.of("etcdmain");
    private static final Log SIGNAL_LOG = Log.of("pkg/osutil");
    private static final int EXIT_REMOVED = 0;
    static final int EXIT_FATAL = 1;
    private static final int EXIT_USAGE_ERROR = 2;

    /// Not an exit code: the member's next start repairs its damage, or recovers its quorum.
    private static final int RESTART = -1;

    static final int EXIT_BY_SIGNAL = 128;

    private final NodeFactory factory;
    private final CatchUpProgress progress;
    private final PrintStream out;
    private final PrintStream err;

    /// Whether a member is being opened. Read by the signal handler.
    private volatile boolean isOpeningMember;

    /// See [BootstrapGuard#check].
    private BootstrapPermission bootstrapPermission = new BootstrapPermission.Allowed();

    Main() {
        this(new CatchUpProgress(TimeSource.system()));
    }

    private Main(CatchUpProgress progress) {
        this(Standalone.nodeFactory(progress), progress, System.out, System.err);
    }

    Main(NodeFactory factory, PrintStream out, PrintStream err) {
        this(factory, new CatchUpProgress(TimeSource.system()), out, err);
    }

    private Main(NodeFactory factory, CatchUpProgress progress, PrintStream out, PrintStream err) {
        this.factory = factory;
        this.progress = progress;
        this.out = out;
        this.err = err;
    }

    private static PrintStream stream(FileDescriptor descriptor) {
        return new PrintStream(new StandardStream(descriptor).output(), true, StandardCharsets.UTF_8);
    }

    /// Makes the settings that apply to the whole JVM.
    static void prepareProcess() {
        System.setOut(stream(FileDescriptor.out));
        System.setErr(stream(FileDescriptor.err));
        ServerNames.acceptAny();
        PeriodicCollection.startIfConfigured();
    }

    static void main(String[] args) {
        prepareProcess();
        int code;
        try {
            code = new Main().run(List.of(args), System.getenv());
        } catch (InvalidPathException e) {
            System.err.println(describeError(e));
            code = EXIT_FATAL;
        }
        if (code > EXIT_BY_SIGNAL) {
            Signals.raiseWithDefaultAction(code - EXIT_BY_SIGNAL);
        }
        System.exit(code);
    }

    /// Runs the program to completion.
    ///
    /// @return the exit code, or 128 plus the signal number if a signal stopped it
    int run(List<String> args, Map<String, String> environment) {
        var systemd = SystemdNotifier.of(environment);
        return switch (CommandLine.read(args, environment)) {
            case Outcome.Print(var stdoutText, var stderrText) -> {
                err.print(stderrText);
                out.print(stdoutText);
                out.flush();
                yield 0;
            }
            case Outcome.UsageError(var message, var usage) -> {
                err.println(Secrets.hide(message));
                err.print(usage);
                yield EXIT_USAGE_ERROR;
            }
            case Outcome.InvalidConfig(var message, var hint, var notes) -> {
                var logs = Logs.install(err, systemd.stderrReader());
                notes.forEach(Main::log);
                LOG.error("error verifying flags, " + message + ". See 'etcd --help'.");
                if (hint != null) {
                    LOG.error(hint);
                }
                logs.flush();
                yield EXIT_FATAL;
            }
            case Outcome.Fatal(var source, var message, int code, var notes) -> {
                var logs = Logs.install(err, systemd.stderrReader());
                notes.forEach(Main::log);
                Log.of(source).critical(message);
                logs.flush();
                yield code;
            }
            case Outcome.Check(var config, var notes) -> check(config, notes, systemd);
            case Outcome.Proxy proxy -> ProxyProgram.run(proxy, Logs.install(err, systemd.stderrReader()), systemd);
            case Outcome.Dev dev -> DevCluster.run(dev, out, err);
            case Outcome.Run(var config, var notes, var ignoredDirectories) -> {
                Logs.bufferUntilInstalled();
                bootstrapPermission =
                        BootstrapGuard.of(ignoredDirectories, environment).check(config);
                try (var sockets = new ClientSockets(config)) {
                    // First of all, because each refused connection lengthens a client's backoff. A start that
                    // will be refused must not take the port from the process that has the data.
                    if (bootstrapPermission instanceof BootstrapPermission.Allowed) {
                        sockets.tryListen();
                    }
                    yield serve(config, sockets, notes, systemd);
                }
            }
        };
    }

    /// Runs `--check-config`. It logs to standard error, because the configured log may be a running member's file.
    private int check(Config config, List<Note> notes, SystemdNotifier systemd) {
        var logs = Logs.install(err, systemd.stderrReader());
        logs.setLevel(LogLevel.WARNING);
        notes.forEach(Main::log);
        try {
            new LogSetup(config).checkPaths();
            ConfigCheck.run(config);
        } catch (IOException e) {
            LOG.critical(describeError(e));
            return EXIT_FATAL;
        } finally {
            logs.flush();
        }
        out.println("The member accepts these settings.");
        out.flush();
        return 0;
    }

    private int serve(Config config, ClientSockets sockets, List<Note> notes, SystemdNotifier systemd) {
        // Linking the system calls overlaps with the following steps on a second core.
        Thread.ofPlatform().name("prepare").daemon().start(Disk::prepareReal);
        var logging = config.logging();
        var logSetup = new LogSetup(config);
        var release = Standalone.estimateRelease(config);
        Logs logs;
        try {
            logs = logSetup.install(out, err, systemd.stderrReader(), release);
        } catch (IOException e) {
            var fallback = Logs.install(err, systemd.stderrReader());
            LOG.critical(String.valueOf(e.getMessage()));
            fallback.flush();
            return EXIT_FATAL;
        }
        notes.stream().filter(note -> note.phase() == Phase.BEFORE_BANNER).forEach(Main::log);
        logs.setLevel(logSetup.level());
        if (!logging.packageLevels().isEmpty()) {
            var levelError = logs.setPackageLevels(logging.packageLevels());
            if (levelError != null) {
                LOG.warning("couldn't parse log level string: " + levelError + ", continuing with default levels");
            }
        }
        logBanner(config, release);
        notes.stream().filter(note -> note.phase() == Phase.AFTER_BANNER).forEach(Main::log);
        try {
            PathCheck.run(config); // discovery and the v2 proxy write before a member starts
            CryptoSetup.forMember(config);
            if (V2ProxyStep.isProxy(config)) {
                return serveProxy(config, sockets, systemd);
            }
            // With autopilot, the member may still find a cluster to join.
            if (bootstrapPermission instanceof BootstrapPermission.Refused(var message)
                    && !config.settings().get(MemberSetting.AUTOPILOT)) {
                if (logSetup.writesOnlyToFiles()) {
                    err.println(message); // for the journal of a unit
                }
                throw new IOException(message);
            }
            // Before the signal handlers are installed, so that a signal ends the wait for other members.
            var discovered = Standalone.discover(config, sockets);
            return serve(discovered, sockets, logSetup.withReleaseLogFormat(factory, logs), logs, systemd);
        } catch (IOException e) {
            if (e instanceof ClusterFullException && V2ProxyStep.isFallback(config)) {
                LOG.notice("discovery cluster full, falling back to proxy");
                return serveProxy(config, sockets, systemd);
            }
            LOG.critical(describeError(e));
            return EXIT_FATAL;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return EXIT_FATAL;
        } finally {
            logs.flush();
        }
    }

    private int serve(Config config, ClientSockets sockets, NodeFactory nodeFactory, Logs logs, SystemdNotifier systemd)
            throws InterruptedException {
        var signalExitCode = new CompletableFuture<Integer>();
        var stopping = new AtomicBoolean();
        Signals.installHandler(Signals.IgnoredInterrupt.HANDLED, signal -> {
            if (stopping.getAndSet(true)) {
                Signals.raiseWithDefaultAction(signal); // second signal: exit immediately
            }
            signalExitCode.complete(EXIT_BY_SIGNAL + signal);
            var state = progress.current();
            if (isOpeningMember && state != null && state.phase() == CatchUpProgress.Phase.INDEX) {
                abortRebuild(signal, logs);
            }
        });
        int code;
        do {
            code = serveOnce(config, sockets, nodeFactory, logs, systemd, signalExitCode);
        } while (code == RESTART);
        return code > EXIT_BY_SIGNAL && ProcessHandle.current().pid() == 1 ? 0 : code;
    }

    /// Ends the process during the rebuild of the key index, which may take minutes and continues at the next
    /// start.
    private static void abortRebuild(int signal, Logs logs) {
        SIGNAL_LOG.notice("received " + Signals.name(signal) + " signal, shutting down...");
        logs.flush();
        if (ProcessHandle.current().pid() == 1) {
            Runtime.getRuntime().halt(0);
        }
        Signals.raiseWithDefaultAction(signal);
    }

    private int serveOnce(
            Config config,
            ClientSockets sockets,
            NodeFactory nodeFactory,
            Logs logs,
            SystemdNotifier systemd,
            CompletableFuture<Integer> signalExitCode) {
        var exitFuture = signalExitCode.copy();
        var stopExtending = systemd.extendStartTimeout(progress::steps);
        var _ = exitFuture.thenRun(stopExtending);
        Cetera cetera;
        isOpeningMember = true;
        try {
            cetera = Standalone.start(
                    config,
                    sockets,
                    nodeFactory,
                    logs::setLevel,
                    cause -> exitFuture.complete(exitCode(config, cause)),
                    signalExitCode::isDone,
                    bootstrapPermission);
        } catch (IOException | RuntimeException e) {
            stopExtending.run();
            if (e instanceof InterruptedIOException && signalExitCode.isDone()) {
                return signalExitCode.join();
            }
            LOG.critical(describeError(e));
            return EXIT_FATAL;
        } finally {
            isOpeningMember = false;
        }
        var _ = cetera.serving().thenRun(stopExtending).thenRun(systemd::notifyReady);
        int code = exitFuture.join();
        if (code > EXIT_BY_SIGNAL) {
            SIGNAL_LOG.notice("received " + Signals.name(code - EXIT_BY_SIGNAL) + " signal, shutting down...");
            systemd.notifyStopping();
        }
        if (code != EXIT_FATAL) {
            cetera.close(); // after another failure nothing more may be written, so the process just ends
        }
        return code;
    }

    /// Logs why a member has ended, and returns the exit code or [#RESTART].
    private static int exitCode(Config config, Throwable cause) {
        if (cause instanceof RemovedException) {
            return EXIT_REMOVED;
        }
        if (Standalone.isRecovering(cause)) {
            LOG.notice("restarting the member to recover from the loss of its quorum");
            return RESTART;
        }
        if (Standalone.isRepairable(config, cause)) {
            LOG.error("restarting the member to repair it: " + describeError(cause));
            return RESTART;
        }
        if (cause instanceof RuntimeException unexpected && !(unexpected instanceof UncheckedIOException)) {
            LOG.critical(describeError(unexpected), unexpected);
        } else {
            LOG.critical(describeError(cause));
        }
        return EXIT_FATAL;
    }

    private static int serveProxy(Config config, ClientSockets sockets, SystemdNotifier systemd) {
        sockets.close(); // the proxy opens its own
        return ProxyProgram.run(
                (eventLoops, _) -> V2ProxyStep.start(config, eventLoops)::close,
                Signals.IgnoredInterrupt.HANDLED,
                systemd);
    }

    static String describeError(Throwable error) {
        return switch (error) {
            case IOException failure when failure.getMessage() != null -> IoErrors.describe(failure);
            case InvalidPathException failure -> IoErrors.describe(failure);
            default -> error.toString();
        };
    }

    private void logBanner(Config config, Version release) {
        int processors = Runtime.getRuntime().availableProcessors();
        boolean isJoining = Standalone.isNew(config) && config.clustering().beginning() == Clustering.Beginning.JOIN;
        LOG.info("Cetera " + Product.version() + ", presenting "
                + (isJoining ? "the etcd release of the cluster that it joins" : "etcd " + release.text()));
        LOG.info("etcd Version: " + release.text());
        LOG.info("Git SHA: " + Product.commit());
        LOG.info("Go Version: java" + Runtime.version());
        LOG.info("Go OS/Arch: " + CommandLine.platform());
        LOG.info("setting maximum number of CPUs to " + processors + ", total number of available CPUs is "
                + processors);
        // The JVM's out-of-memory message does not say how to raise the limit.
        LOG.info("heap of at most " + (HeapPlan.CURRENT.heapBytes() >> 20)
                + " MiB; CETERA_JAVA_OPTS=-Xmx... sets another");
    }

    private static void log(Note note) {
        var log = Log.of(note.source());
        if (note.level() == Level.WARNING) {
            log.warning(note.text());
        } else {
            log.info(note.text());
        }
    }
}

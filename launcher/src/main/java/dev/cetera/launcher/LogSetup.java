package dev.cetera.launcher;

import dev.cetera.config.Clustering;
import dev.cetera.config.Config;
import dev.cetera.config.LogOptions;
import dev.cetera.embed.NodeFactory;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.LogOutput;
import dev.cetera.logs.Logs;
import dev.cetera.logs.RotatingFile;
import dev.cetera.paths.NewPaths;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/// Sets up the process's logging from the flags. Immutable.
final class LogSetup {
    private static final Log LOG = Log.of("etcdmain");

    /// How long a joining member buffers its first lines while it learns the cluster's release, which determines
    /// the default format. After that, they are written as text.
    private static final Duration RELEASE_WAIT_TIMEOUT = Duration.ofSeconds(5);

    private static final List<String> STREAMS = List.of(LogOptions.STDERR, LogOptions.STDOUT, LogOptions.JOURNAL);

    private final Config.Logging logging;
    private final LogOptions options;
    private final boolean isJoining;

    LogSetup(Config config) {
        this.logging = config.logging();
        this.options = LogOptions.of(config.settings());
        this.isJoining = config.clustering().beginning() == Clustering.Beginning.JOIN;
    }

    /// Opens the outputs.
    ///
    /// @param stderrReader the consumer of `err`
    /// @param release      the estimate of the presented release
    Logs install(OutputStream out, OutputStream err, Logs.Reader stderrReader, Version release) throws IOException {
        checkPaths();
        var outputs = new ArrayList<LogOutput>();
        for (var name : outputNames()) {
            outputs.add(
                    switch (name) {
                        case LogOptions.STDERR -> LogOutput.of(err);
                        case LogOptions.STDOUT -> LogOutput.of(out);
                        case LogOptions.JOURNAL -> JournalOutput.open(JournalOutput.SYSTEM_SOCKET, LogOutput.of(err));
                        default -> openFile(name);
                    });
        }
        boolean isDefaultOutput = options.outputs().isEmpty() && logging.output() == Config.Output.DEFAULT;
        var format = format(release);
        boolean formatMayChange =
                isJoining && options.format() == LogOptions.Format.BY_RELEASE && format == Logs.Format.TEXT;
        var bufferDuration = formatMayChange ? RELEASE_WAIT_TIMEOUT : Duration.ZERO;
        return Logs.install(outputs, isDefaultOutput ? stderrReader : Logs.Reader.PLAIN, format, bufferDuration);
    }

    /// Fails if the path of a log file would not be created.
    void checkPaths() throws IOException {
        for (var name : outputNames()) {
            try {
                if (!STREAMS.contains(name)) {
                    NewPaths.check("the path", Path.of(fileName(name)));
                }
            } catch (IOException | InvalidPathException e) {
                throw cannotOpen(name, e);
            }
        }
    }

    private String fileName(String name) throws IOException {
        return options.rotation() == null ? LogFileUrl.toFileName(name) : name;
    }

    private static IOException cannotOpen(String name, Exception cause) {
        return new IOException("--log-outputs: cannot open " + name + ": " + cause.getMessage(), cause);
    }

    boolean writesOnlyToFiles() {
        return outputNames().stream().noneMatch(STREAMS::contains);
    }

    private List<String> outputNames() {
        return options.outputs().isEmpty()
                ? List.of(logging.output() == Config.Output.STDOUT ? LogOptions.STDOUT : LogOptions.STDERR)
                : options.outputs();
    }

    private LogOutput openFile(String name) throws IOException {
        var rotation = options.rotation();
        try {
            if (rotation == null) {
                return LogOutput.of(new FileOutputStream(fileName(name), true));
            }
            return new RotatingFile(
                    Path.of(name),
                    new RotatingFile.Policy(
                            rotation.maxMegabytes() << 20,
                            Duration.ofDays(rotation.maxAgeDays()),
                            rotation.maxBackups(),
                            rotation.compress()),
                    rotation.localTime() ? Clock.system(ZoneId.systemDefault()) : Clock.systemUTC(),
                    cleanup -> Thread.ofVirtual().name("log-cleanup").start(cleanup));
        } catch (IOException | InvalidPathException e) {
            throw cannotOpen(name, e);
        }
    }

    /// Returns a factory that makes the format follow the release of the member that it starts.
    NodeFactory withReleaseLogFormat(NodeFactory factory, Logs logs) {
        return (config, metrics, peerAccess, onExit) -> {
            var release = peerAccess.release();
            release.onChange(newRelease -> {
                logs.setFormat(format(newRelease));
                LOG.info("now presenting etcd " + newRelease.text());
            });
            var member = factory.start(config, metrics, peerAccess, onExit);
            logs.setFormat(format(release.get()));
            return member;
        };
    }

    private Logs.Format format(Version release) {
        return switch (options.format()) {
            case BY_RELEASE -> Feature.JSON_LOG_BY_DEFAULT.in(release) ? Logs.Format.JSON : Logs.Format.TEXT;
            case TEXT -> Logs.Format.TEXT;
            case JSON -> Logs.Format.JSON;
            case CONSOLE -> Logs.Format.CONSOLE;
        };
    }

    /// Returns the log level. `--debug` overrides `--log-level`.
    LogLevel level() {
        if (logging.verbosity() == Config.Verbosity.DEBUG) {
            return LogLevel.DEBUG;
        }
        return switch (options.level()) {
            case DEBUG -> LogLevel.DEBUG;
            case INFO -> LogLevel.INFO;
            case WARN -> LogLevel.WARNING;
            case ERROR -> LogLevel.ERROR;
            case FATAL -> LogLevel.CRITICAL;
        };
    }
}

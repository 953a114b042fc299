package dev.cetera.embed;

import dev.cetera.audit.AuditInterceptor;
import dev.cetera.audit.AuditWriter;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Setting;
import dev.cetera.config.Settings;
import dev.cetera.limits.LimitInterceptor;
import dev.cetera.limits.LimitsFile;
import dev.cetera.limits.LimitsReloader;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogOutput;
import dev.cetera.logs.RotatingFile;
import dev.cetera.metrics.LimitMetrics;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.KeySizes;
import dev.cetera.node.Node;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.tracing.TracingInterceptor;
import dev.cetera.usage.Accounting;
import dev.cetera.usage.Prefixes;
import dev.cetera.usage.StoredSizes;
import dev.cetera.usage.UsageService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Creates a member's request interceptors from its settings, and closes them. Confined to the thread that starts the
/// member, and then to the one that closes it.
final class Interceptors implements AutoCloseable {
    private static final Log LOG = Log.of("embed");

    private final Settings settings;
    private final Metrics metrics;
    private final List<RequestInterceptor> chain = new ArrayList<>();
    private final List<Runnable> closers = new ArrayList<>();
    private final UsageService usage;

    /// Starts the interceptors that the settings enable.
    ///
    /// @param subscribe adds a listener for the store's changes
    Interceptors(Settings settings, Metrics metrics, Node node, KeySizes sizes, Consumer<ChangeListener> subscribe)
            throws IOException {
        this.settings = settings;
        this.metrics = metrics;
        var prefixes = new Prefixes(Math.toIntExact(settings.get(MemberSetting.USAGE_PREFIX_DEPTH)));
        this.usage = new UsageService(new Accounting(prefixes), new StoredSizes(sizes, prefixes));
        chain.add(usage.accounting());
        closers.add(usage.stored()::close);
        try {
            addTracing(); // before the limits, so that a refused request has a span
            addAudit();
            addLimits(node, sizes, subscribe);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /// Validates the settings and the limits file, before a member bootstraps or joins a cluster.
    static void check(Settings settings) throws IOException {
        requireRange(settings, MemberSetting.USAGE_PREFIX_DEPTH, 1, 16);
        requireRange(settings, MemberSetting.AUDIT_LOG_MAXSIZE, 1, 1 << 20);
        requireRange(settings, MemberSetting.AUDIT_LOG_MAXBACKUP, 0, 1 << 20);
        if (settings.get(MemberSetting.ENABLE_DISTRIBUTED_TRACING)) {
            requireRange(settings, MemberSetting.DISTRIBUTED_TRACING_SAMPLING_RATE, 0, 1_000_000);
        }
        var limitsFile = settings.get(MemberSetting.LIMITS_FILE);
        if (!limitsFile.isEmpty()) {
            var _ = LimitsFile.load(Path.of(limitsFile));
        }
    }

    private static void requireRange(Settings settings, Setting<Long> setting, long min, long max) throws IOException {
        long value = settings.get(setting);
        if (value < min || value > max) {
            throw new IOException(
                    "--" + setting.name() + "=" + value + " is out of range, expected " + min + " to " + max);
        }
    }

    private void addTracing() {
        if (!settings.get(MemberSetting.ENABLE_DISTRIBUTED_TRACING)) {
            return;
        }
        var address = settings.get(MemberSetting.DISTRIBUTED_TRACING_ADDRESS);
        try {
            var tracing = new TracingInterceptor(
                    address,
                    settings.get(MemberSetting.DISTRIBUTED_TRACING_SERVICE_NAME),
                    settings.get(MemberSetting.DISTRIBUTED_TRACING_INSTANCE_ID),
                    settings.get(MemberSetting.DISTRIBUTED_TRACING_SAMPLING_RATE),
                    System.getenv());
            chain.add(tracing);
            closers.add(tracing::close);
            LOG.info("distributed tracing enabled, exporting to " + address);
        } catch (IllegalArgumentException _) { // etcd also starts with an unusable address
            LOG.error("--distributed-tracing-address=" + Log.sanitize(address) + " is not HOST:PORT; tracing is off");
        }
    }

    private void addAudit() throws IOException {
        var path = settings.get(MemberSetting.AUDIT_LOG_PATH);
        if (path.isEmpty()) {
            return;
        }
        var writer = new AuditWriter(path.equals("-") ? LogOutput.of(System.out) : auditFile(Path.of(path)));
        closers.add(writer::close);
        chain.add(new AuditInterceptor(writer, settings.get(MemberSetting.AUDIT_LOG_READS)));
        LimitMetrics.bindAudit(metrics.registry(), writer::writtenLines, writer::droppedLines);
    }

    private LogOutput auditFile(Path path) throws IOException {
        if (Files.exists(path) && !Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) { // rotation renames it
            throw new IOException("--audit-log-path " + path + ": not a regular file; '-' selects standard output");
        }
        var policy = new RotatingFile.Policy(
                settings.get(MemberSetting.AUDIT_LOG_MAXSIZE) << 20,
                Duration.ZERO,
                settings.get(MemberSetting.AUDIT_LOG_MAXBACKUP),
                false);
        try {
            return new RotatingFile(path, policy, Clock.systemUTC(), Runnable::run);
        } catch (IOException e) {
            throw new IOException("--audit-log-path " + path + ": cannot open it (" + e + ")", e);
        }
    }

    private void addLimits(Node node, KeySizes sizes, Consumer<ChangeListener> subscribe) throws IOException {
        var path = settings.get(MemberSetting.LIMITS_FILE);
        if (path.isEmpty()) {
            return;
        }
        var limits = new LimitInterceptor(node, sizes, System::nanoTime);
        subscribe.accept(limits);
        var reloader = new LimitsReloader(Path.of(path), limits);
        closers.add(reloader::close);
        chain.add(limits);
        LimitMetrics.bindLimits(metrics.registry(), limits::usages, reloader::isValid);
    }

    RequestInterceptor chain() {
        return RequestInterceptor.chain(chain);
    }

    UsageService usage() {
        return usage;
    }

    @Override
    public void close() {
        closers.forEach(Runnable::run);
        closers.clear();
    }
}

package dev.cetera.ctl.command.cluster;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.check.LatencySamples;
import dev.cetera.ctl.check.LoadGenerator;
import dev.cetera.ctl.check.LoadProfile;
import dev.cetera.ctl.check.RateLimiter;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.Signals;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.ctl.session.Termination;
import dev.cetera.golang.GoStrconv;
import dev.cetera.prometheus.MemberMetrics;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The `check` commands, which measure a cluster's write performance and its memory use for a given amount of data.
public final class CheckCommands {
    private static final int DURATION_SECONDS = 60;
    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(30);
    /// The number of connections shared by a check's clients. Requests on one connection are multiplexed.
    private static final int CONNECTIONS = 8;

    private static final Flag COMPACT =
            Flag.bool("auto-compact", false, "compact the history to the latest revision after the check");
    private static final Flag DEFRAGMENT = Flag.bool("auto-defrag", false, "defragment the backend after the check");

    /// Returns the `check` group, with a command that belongs to another package.
    public static Command<Session> group(Command<Session> offlineCheck) {
        return Command.group(
                "check <subcommand>",
                "Checks a cluster's performance and memory use, or a data directory",
                List.of(),
                List.of(
                        Command.of(
                                "perf [options]",
                                "Measures write throughput and latency for 60 seconds",
                                CheckCommands::performance,
                                loadFlag("performance check's"),
                                prefixFlag("/etcdctl-check-perf/", "performance check's"),
                                COMPACT,
                                DEFRAGMENT),
                        Command.of(
                                        "datascale [options]",
                                        "Measures the memory that a member needs for a given amount of data",
                                        CheckCommands::dataScale,
                                        loadFlag("datascale check's"),
                                        prefixFlag("/etcdctl-check-datascale/", "datascale check's"),
                                        COMPACT,
                                        DEFRAGMENT)
                                .withDescription("""
                                    Measures the first of --endpoints, which is the local member by default.
                                    """),
                        offlineCheck));
    }

    private CheckCommands() {}

    private static Flag loadFlag(String checkName) {
        return Flag.text(
                "load", "s", "the " + checkName + " load: s (small), m (medium), l (large) or xl (extra large)");
    }

    private static Flag prefixFlag(String defaultValue, String checkName) {
        return Flag.text("prefix", defaultValue, "prefix of the " + checkName + " keys");
    }

    private static LoadProfile loadFlag(Session session) throws CommandException {
        var name = session.flags().text("load");
        return LoadProfile.named(name)
                .orElseThrow(() -> new CommandException(ExitCode.BAD_FEATURE, "unknown load option " + name));
    }

    private static @Nullable Duration callTimeout(Session session) {
        return session.optionalTimeout(session.timeout());
    }

    /// A short `--command-timeout` must not leave the check's keys behind.
    private static Duration cleanupTimeout(Session session) {
        return session.timeout().compareTo(CLEANUP_TIMEOUT) > 0 ? session.timeout() : CLEANUP_TIMEOUT;
    }

    private static void performance(Session session) throws CommandException, IOException, InterruptedException {
        SurplusArguments.reject(session.line(), 0);
        var load = loadFlag(session);
        Signals.stopIgnoringInterrupts();
        var prefix = requireEmptyPrefix(
                session,
                Objects.requireNonNullElse(callTimeout(session), Duration.ofSeconds(DURATION_SECONDS)),
                "first.");
        var latencySamples = new LatencySamples();
        var loadGenerator = newLoadGenerator(session, load, prefix, 256, 1024, latencySamples);
        long startNanos = System.nanoTime();
        var rateLimiter = new RateLimiter(
                load.writesPerSecond(),
                load.clients(),
                startNanos,
                Duration.ofSeconds(DURATION_SECONDS).toNanos());
        // As in etcdctl, SIGINT only shortens the run. After any signal, keys that were left would fail the next check.
        try (var _ = Signals.onSignal(rateLimiter::stop);
                var _ = Termination.watch()) {
            runWithProgress(session, loadGenerator, rateLimiter);
            var summary = latencySamples.summary(System.nanoTime() - startNanos);
            cleanUp(session, prefix, cleanupTimeout(session));
            if (!Termination.isRequested()) {
                printVerdict(session, load, summary);
            }
        }
    }

    private static void runWithProgress(Session session, LoadGenerator loadGenerator, RateLimiter rateLimiter)
            throws InterruptedException {
        try (var bar = session.progress(ProgressBar.Visibility.IMMEDIATE, DURATION_SECONDS, String::valueOf)) {
            var clock = Thread.ofVirtual().name("clock").start(() -> {
                try {
                    for (int i = 0; i < DURATION_SECONDS && !rateLimiter.isStopped(); i++) {
                        Thread.sleep(Duration.ofSeconds(1));
                        bar.add(1);
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
            loadGenerator.runAtRate(rateLimiter);
            clock.join();
        }
    }

    private static void printVerdict(Session session, LoadProfile load, LatencySamples.Summary summary)
            throws CommandException {
        boolean noErrors = summary.errors().isEmpty();
        printErrors(session, summary);
        int rate = (int) summary.perSecond() + 1;
        boolean throughputOk = summary.perSecond() / load.writesPerSecond() > 0.9;
        session.println(
                throughputOk
                        ? "PASS: Throughput is " + rate + " writes/s"
                        : "FAIL: Throughput too low: " + rate + " writes/s");
        boolean latencyOk = summary.slowestSeconds() <= 0.5;
        session.println((latencyOk ? "PASS: Slowest request took " : "Slowest request took too long: ")
                + formatSeconds(summary.slowestSeconds()));
        boolean deviationOk = summary.stddevSeconds() <= 0.1;
        session.println(
                (deviationOk ? "PASS: Stddev is " : "Stddev too high: ") + formatSeconds(summary.stddevSeconds()));
        if (!(noErrors && throughputOk && latencyOk && deviationOk)) {
            session.println("FAIL");
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
        session.println("PASS");
    }

    private static String formatSeconds(double value) {
        return String.format(Locale.ROOT, "%fs", value);
    }

    private static void printErrors(Session session, LatencySamples.Summary summary) {
        if (!summary.errors().isEmpty()) {
            session.println("FAIL: too many errors");
            summary.errors().forEach((error, count) -> session.println("FAIL: ERROR(" + error + ") -> " + count));
        }
    }

    private static void dataScale(Session session) throws CommandException, IOException, InterruptedException {
        SurplusArguments.reject(session.line(), 0);
        var load = loadFlag(session);
        var prefix = requireEmptyPrefix(session, callTimeout(session), "first");
        var latencySamples = new LatencySamples();
        double bytesBefore = residentBytes(session, "before");
        session.println("Start data scale check for work load [" + load.keyCount()
                + " key-value pairs, 1024 bytes per key-value, " + load.clients() + " concurrent clients].");
        session.terminal().out().flush();
        var loadGenerator = newLoadGenerator(session, load, prefix, 512, 512, latencySamples);
        try (var bar = session.progress(ProgressBar.Visibility.IMMEDIATE, load.keyCount(), String::valueOf)) {
            loadGenerator.runUnthrottled(load.keyCount(), () -> bar.add(1));
        }
        double bytesAfter = residentBytes(session, "after");
        cleanUp(session, prefix, session.optionalTimeout(cleanupTimeout(session)));
        var summary = latencySamples.summary(1);
        if (!summary.errors().isEmpty()) {
            printErrors(session, summary);
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
        var megabytes = String.format(Locale.ROOT, "%.2f", (bytesAfter - bytesBefore) / (1024 * 1024));
        session.println("PASS: Approximate system memory used : " + megabytes + " MB.");
    }

    /// Returns the resident memory of the first endpoint's process, in bytes.
    private static double residentBytes(Session session, String phase)
            throws CommandException, IOException, InterruptedException {
        var metric = "process_resident_memory_bytes";
        var target = session.target();
        var timeout = callTimeout(session);
        try (var http = timeout == null ? MemberHttp.withConnectTimeoutOnly(target) : new MemberHttp(target, timeout)) {
            var response = http.get(target.addresses().getFirst().text(), "/metrics");
            var bytes = MemberMetrics.parse(response.body(), metric).value(metric);
            if (bytes.isEmpty()) {
                session.println(response.status() == 0 ? response.failure() : "could not find: " + metric);
                session.println("FAIL: Could not read " + metric + " " + phase + " the put operations.");
                throw CommandException.alreadyReported(ExitCode.ERROR);
            }
            return (double) bytes.getAsLong();
        }
    }

    /// Returns the prefix after checking that it has no keys, which the final cleanup would otherwise delete.
    private static ByteString requireEmptyPrefix(Session session, @Nullable Duration timeout, String messageSuffix)
            throws CommandException, IOException {
        var prefix = session.flags().text("prefix");
        var bytes = Session.bytes(session.flags().rawText("prefix"));
        var request = RangeRequest.newBuilder()
                .setKey(startKey(bytes))
                .setRangeEnd(RangeEnds.prefixEnd(bytes))
                .setLimit(1)
                .build();
        var response = session.call(KVGrpc.getRangeMethod(), request, RetryPolicy.ALWAYS, timeout, ExitCode.ERROR);
        if (response.getKvsCount() > 0) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT,
                    "prefix " + GoStrconv.quote(prefix) + " has keys. Delete with etcdctl del --prefix " + prefix + " "
                            + messageSuffix);
        }
        return bytes;
    }

    private static ByteString startKey(ByteString prefix) {
        return prefix.isEmpty() ? RangeEnds.NO_END : prefix;
    }

    private static LoadGenerator newLoadGenerator(
            Session session,
            LoadProfile load,
            ByteString prefix,
            int keyBytes,
            int valueBytes,
            LatencySamples latencySamples)
            throws CommandException, IOException {
        var connections = new ArrayList<Rpc>();
        for (int i = 0; i < Math.min(CONNECTIONS, load.clients()); i++) {
            connections.add(session.connect(session.target()));
        }
        var value = ByteString.copyFrom(new byte[valueBytes]);
        var timeout = callTimeout(session);
        var nextConnection = new AtomicInteger();
        return new LoadGenerator(load.clients(), prefix, keyBytes, latencySamples, key -> {
            var put = PutRequest.newBuilder().setKey(key).setValue(value).build();
            var _ = connections
                    .get(Math.floorMod(nextConnection.getAndIncrement(), connections.size()))
                    .callWithDeadline(KVGrpc.getPutMethod(), put, timeout);
        });
    }

    /// Deletes the written keys, then compacts and defragments if requested, unless a signal ends the command.
    private static void cleanUp(Session session, ByteString prefix, @Nullable Duration timeout)
            throws CommandException, IOException {
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(startKey(prefix))
                .setRangeEnd(RangeEnds.prefixEnd(prefix))
                .build();
        var response =
                session.call(KVGrpc.getDeleteRangeMethod(), delete, RetryPolicy.IF_NOT_SENT, timeout, ExitCode.ERROR);
        if (Termination.isRequested()) {
            return;
        }
        if (session.flags().isTrue("auto-compact")) {
            compact(session, response.getHeader().getRevision());
        }
        if (session.flags().isTrue("auto-defrag")) {
            for (var endpoint : session.target().endpoints()) {
                defragment(session, endpoint);
            }
        }
    }

    private static void compact(Session session, long revision) throws CommandException, IOException {
        session.println("Compacting with revision " + revision);
        var request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
        var _ = session.call(
                KVGrpc.getCompactMethod(), request, RetryPolicy.IF_NOT_SENT, cleanupTimeout(session), ExitCode.ERROR);
        session.println("Compacted with revision " + revision);
    }

    private static void defragment(Session session, String endpoint) throws CommandException, IOException {
        session.println("Defragmenting " + GoStrconv.quote(endpoint));
        try {
            var _ = session.rpc()
                    .callAt(
                            endpoint,
                            MaintenanceGrpc.getDefragmentMethod(),
                            DefragmentRequest.getDefaultInstance(),
                            cleanupTimeout(session));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        session.println("Defragmented " + GoStrconv.quote(endpoint));
    }
}

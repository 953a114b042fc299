package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.Config.MetricsDetail;
import dev.cetera.config.FeatureGate;
import dev.cetera.http.WebPolicy;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.listener.HttpListener;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogLevel;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.Node;
import dev.cetera.node.RemovedException;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.FirstStart;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.interceptor.CertificateAuth;
import dev.cetera.rpc.service.Services;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import io.grpc.HandlerRegistry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Starts a member and its ports, and stops them, each in the required order.
///
/// Thread-safe; [#close] is idempotent.
final class MemberServer {
    private static final Log LOG = Log.of("embed");
    private static final Log MEMBER_LOG = Log.of("etcdserver");

    private final Config config;
    private final PresentedRelease release;
    private final Metrics metrics;
    private final EventLoops eventLoops;
    private final List<HttpListener> metricsListeners = new ArrayList<>();
    private final CompletableFuture<Void> serving = new CompletableFuture<>();

    // Each is null until the start has got that far.
    private volatile @Nullable PeerPort peerListener;
    private volatile @Nullable ClientPort clientListener;
    private volatile NodeFactory.@Nullable RunningMember member;
    private volatile @Nullable RecoveryWatcher recoveryWatcher;

    /// Null if the member has a WAL from an earlier start.
    private volatile @Nullable FirstStart firstStart;

    private volatile boolean servesClients;

    /// Whether a peer has reported a removal that this member's log lacks.
    private volatile boolean isRemovedByNotice;

    /// Completes when [#start] returns or throws.
    private final CompletableFuture<Void> startEnded = new CompletableFuture<>();

    private volatile boolean closed;

    MemberServer(Config config) {
        this.config = config;
        this.release = new PresentedRelease(DiskMember.estimateRelease(config));
        this.metrics = new Metrics(
                config.metrics() == MetricsDetail.EXTENSIVE ? Metrics.Detail.WITH_DURATIONS : Metrics.Detail.BASIC);
        this.eventLoops = EventLoops.create();
    }

    /// Starts the member, or releases everything if that fails.
    void start(
            ClientSockets sockets,
            NodeFactory factory,
            Consumer<LogLevel> onLogLevelChange,
            Consumer<Throwable> onFatal)
            throws IOException {
        try {
            open(sockets, factory, onLogLevelChange, cause -> reportFatal(cause, onFatal));
        } catch (Throwable error) { // includes Errors, such as from an incompatible gRPC on the class path
            close();
            undoFirstStart();
            throw error;
        } finally {
            startEnded.complete(null);
        }
    }

    /// Removes what a first start created after [#open] has failed. No peer or client has seen this member at that
    /// point.
    private void undoFirstStart() {
        var start = firstStart;
        if (start != null && member != null) {
            start.removeFiles();
        } else if (start != null) {
            start.removeEmptyDirectories();
        }
    }

    private void open(
            ClientSockets sockets,
            NodeFactory factory,
            Consumer<LogLevel> onLogLevelChange,
            Consumer<Throwable> onFatal)
            throws IOException {
        firstStart = DiskMember.firstStart(config);
        boolean isNew = DiskMember.isNew(config);
        var limits = new RpcLimits(config.limits().maxTxnOps(), config.limits().maxRequestBytes());
        var listeners = new Listeners(config, eventLoops, this::trustedCaRequiresCerts);
        var peers = new PeerPort(config, release, metrics, eventLoops, listeners, limits.maxMessageBytes());
        peerListener = peers;
        var clients =
                new ClientPort(config, release, metrics, eventLoops, listeners, sockets, limits.maxMessageBytes());
        clientListener = clients;
        SettingsLogger.logSummary(config, release.get());
        var access = new NodeFactory.PeerAccess(peers.transport(), peers.clientListener(), release);
        var running = factory.start(config, metrics, access, onFatal);
        member = running;
        var node = running.node();
        peers.identifyAs(node);
        SettingsLogger.log(config, release.get(), !isNew); // only now is the release certain
        running.attach(eventLoops.heapPool());
        eventLoops.unsentBudget().addViewDemand(running::areViewsNeeded);
        new MetricsBinder(metrics).bind(node, release, config.settings(), eventLoops, peers.transport());
        listeners.certificateExpiries().forEach(metrics.files::bindCertificate);
        metrics.files.bindClientCertificates(listeners.seenCertificates()::validityByName);
        listeners.logClientTls();
        serveMetrics(listeners, node);
        release.onChange(_ -> listeners.warnIfCaIsNotEnforced());
        listeners.warnIfCaIsNotEnforced();
        var services =
                new Services(node, limits, metrics, running.services(), certificateAuth(), running.interceptor());
        if (FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG.isEnabled(config.settings())) {
            services.reportDefragmentation();
        }
        var registry = clients.register(services, node);
        clients.explainAbstention(node);
        peers.serve(running, services);
        var watcher = new RecoveryWatcher(DiskMember.memberConfig(config), node, peers.clientListener(), onFatal);
        recoveryWatcher = watcher;
        watcher.start();
        var recoverySettings = listeners.recoverySettings();
        var _ = running.ready().thenRun(() -> watcher.store(recoverySettings));
        var _ = running.ready().thenRun(listeners::storeCaHistory);
        var _ = running.ready().thenRun(() -> removalMarker().set(isRemovedByNotice));
        // Disconnect clients, because open watches would keep reporting the diverged revisions.
        running.onDiverged(clients::disconnect);
        var _ = running.ready()
                .thenRun(() -> serve(running, clients, registry, onLogLevelChange))
                .whenComplete((_, error) -> {
                    if (error != null) {
                        var cause = error instanceof CompletionException ? error.getCause() : error;
                        onFatal.accept(cause);
                    }
                });
    }

    /// Reports a fatal error on a new thread. The callback may wait for [#close], which joins the member's threads,
    /// possibly including this one.
    private void reportFatal(Throwable cause, Consumer<Throwable> onFatal) {
        try {
            Thread.ofPlatform().daemon(true).name("end").start(() -> {
                try {
                    var running = member;
                    JoinStep.recordFailure(
                            config,
                            cause,
                            running == null ? List.of() : running.node().members());
                    undoRejectedStart(cause);
                    if (cause instanceof RemovedException
                            && !closed
                            && (running == null
                                    || !running.node()
                                            .v2()
                                            .membership()
                                            .isRemoved(running.node().memberId()))) {
                        isRemovedByNotice = true;
                        removalMarker().set(true);
                    }
                } finally {
                    onFatal.accept(cause);
                }
            });
        } catch (OutOfMemoryError _) { // thrown when a thread cannot be created
            onFatal.accept(cause);
        }
        failServing(cause);
    }

    private RemovalMarker removalMarker() {
        return new RemovalMarker(DiskMember.memberConfig(config));
    }

    /// Cleans up if a new member turns out not to belong to its cluster. The disk is healthy in that case, so
    /// closing is safe.
    private void undoRejectedStart(Throwable cause) {
        var start = firstStart;
        boolean isRemovedBeforeServing = cause instanceof RemovedException && serving.state() != Future.State.SUCCESS;
        if (start != null && (cause instanceof StartException || isRemovedBeforeServing)) {
            // Wait for the future to fail, so that `close` does not fail it with a different cause.
            var _ = serving.exceptionally(_ -> null).join();
            // A start that binds a port on closed event loops would wait forever.
            startEnded.join();
            close();
            start.removeFilesIfUnused();
        }
    }

    /// Fails the serving future unless it has completed. Uses a new thread because dependent actions may block, as
    /// in [#serve].
    private void failServing(Throwable cause) {
        Thread.ofVirtual().name("serving").start(() -> serving.completeExceptionally(cause));
    }

    private void serve(
            NodeFactory.RunningMember running,
            ClientPort clients,
            HandlerRegistry registry,
            Consumer<LogLevel> onLogLevelChange) {
        if (closed) {
            return;
        }
        clients.serve(running, registry, onLogLevelChange);
        servesClients = true;
        clients.logServing();
        // Dependent actions may block, and this is the apply thread.
        Thread.ofVirtual().name("serving").start(() -> serving.complete(null));
    }

    /// Returns whether a trusted CA makes client certificates mandatory. Always true until the data directory is
    /// open, because the release is only an estimate before that.
    private boolean trustedCaRequiresCerts() {
        return member == null || Feature.TRUSTED_CA_REQUIRES_CERTS.in(release.get());
    }

    /// Serves the metrics URLs immediately, before clients are served, so that monitoring can observe a member
    /// without a leader.
    private void serveMetrics(Listeners listeners, Node node) throws IOException {
        for (var url : config.addresses().listenMetrics()) {
            var port = HttpListener.bind(
                    eventLoops,
                    listeners.metricsAddress(url),
                    WebPolicy.forMetricsPort(config),
                    ConnectionTimeouts.DEFAULT);
            metricsListeners.add(port);
            port.serve(OpsRoutes.forMetricsPort(node, metrics, () -> servesClients));
            LOG.info("listening for metrics on " + url);
        }
    }

    /// Clients are identified by their certificate's common name only if client certificates are required.
    private CertificateAuth certificateAuth() {
        return TlsSettings.identifiesClients(config) ? CertificateAuth.COMMON_NAME : CertificateAuth.IGNORE;
    }

    ClientPort clientListener() {
        return Objects.requireNonNull(clientListener);
    }

    Metrics metrics() {
        return metrics;
    }

    CompletableFuture<Void> serving() {
        return serving;
    }

    /// See [Cetera#close].
    synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (recoveryWatcher != null) {
            recoveryWatcher.close();
        }
        // Defer any interrupt until the end. Otherwise the steps below would abort and leak ports and threads.
        boolean interrupted = false;
        try {
            stopServing();
        } catch (InterruptedException _) {
            interrupted = true;
            if (clientListener != null) {
                clientListener.close();
            }
        }
        interrupted |= Thread.interrupted();
        try {
            if (member != null) {
                member.close();
            }
        } catch (IOException error) {
            MEMBER_LOG.error("failed to stop gracefully (" + error.getMessage() + ")");
        } catch (InterruptedException _) {
            interrupted = true;
        } finally {
            interrupted |= Thread.interrupted();
            closeNetwork();
            if (isRemovedByNotice) {
                removalMarker().logRemedy();
            }
            failServing(new IOException("the member was closed"));
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void stopServing() throws InterruptedException {
        // Transfer leadership first: disconnected clients fail over immediately, and many of them require a leader.
        transferLeadership();
        long startNanos = System.nanoTime();
        if (clientListener != null) {
            clientListener.reportStopping();
        }
        if (member != null && !isRemovedByNotice) {
            member.lingerForQuorum(metrics.grpc::hasOpenStreams);
        }
        servesClients = false;
        if (clientListener != null) {
            clientListener.drain(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
        }
        // The first transfer may have failed, or this member may have been reelected since.
        transferLeadership();
    }

    private void transferLeadership() throws InterruptedException {
        if (member != null && !isRemovedByNotice) {
            member.transferLeadership();
        }
    }

    private void closeNetwork() {
        if (peerListener != null) {
            peerListener.close();
        }
        metricsListeners.forEach(HttpListener::close);
        eventLoops.close();
    }
}

package dev.cetera.embed;

import dev.cetera.cluster.PeerUrls;
import dev.cetera.disk.IoErrors;
import dev.cetera.logs.Log;
import dev.cetera.node.Node;
import dev.cetera.node.bootstrap.AcceptedRecovery;
import dev.cetera.node.bootstrap.RecoveryPlanner;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the requests that `ceteractl cluster recover` leaves in a member's directory, also those from before its
/// start. Thread-safe.
final class RecoveryWatcher implements AutoCloseable {
    private static final Log LOG = Log.of("etcdserver");
    private static final long POLL_NANOS = 500_000_000;

    /// Ends a member so that its next start carries out the recovery.
    static final class RestartException extends Exception {
        private static final long serialVersionUID = 1;

        RestartException() {
            super("the member must be started again, to recover from the loss of its quorum");
        }
    }

    private final MemberConfig config;
    private final RecoveryFiles files;
    private final Node node;
    private final PeerClient peers;
    private final Consumer<Throwable> onFatal;
    private final CountDownLatch closed = new CountDownLatch(1);

    RecoveryWatcher(MemberConfig config, Node node, PeerClient peers, Consumer<Throwable> onFatal) {
        this.config = config;
        this.files = new RecoveryFiles(config.memberDir());
        this.node = node;
        this.peers = peers;
        this.onFatal = onFatal;
    }

    void start() {
        Thread.ofVirtual().name("recovery").start(this::run);
    }

    /// Stores what the command needs to know while this member is stopped.
    synchronized void store(RecoveryFiles.Settings settings) {
        try {
            if (closed.getCount() > 0) {
                files.writeSettings(settings.withPeerUrls(config.peerUrls()));
            }
        } catch (IOException e) {
            LOG.warning("cannot store the settings for a recovery (" + IoErrors.describe(e) + ")");
        }
    }

    /// The other settings wait until the member is ready, which one that has moved may never be.
    private synchronized void storePeerUrls() {
        try {
            store(files.readSettings());
        } catch (IOException e) {
            LOG.warning("cannot read the settings for a recovery (" + IoErrors.describe(e) + ")");
        }
    }

    private void run() {
        storePeerUrls();
        try {
            while (!closed.await(POLL_NANOS, TimeUnit.NANOSECONDS)) {
                try {
                    var request = readRequest();
                    if (request != null) {
                        serve(request);
                    }
                } catch (IOException e) {
                    LOG.warning("cannot serve the request for a recovery (" + IoErrors.describe(e) + ")");
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private RecoveryFiles.@Nullable Request readRequest() throws IOException {
        try {
            return files.readRequest(Instant.now());
        } catch (IOException e) {
            LOG.warning("discarding a request for a recovery: " + IoErrors.describe(e)
                    + "; if the quorum is lost, run 'ceteractl cluster recover' again");
            files.deleteRequest();
            return null;
        }
    }

    private void serve(RecoveryFiles.Request request) throws IOException, InterruptedException {
        awaitReplay();
        var afterPause = CompletableFuture.delayedExecutor(
                RecoveryPlanner.PAUSE_ELECTIONS * config.electionNanos(), TimeUnit.NANOSECONDS);
        var planner = new RecoveryPlanner(node::report, node::members, peers, afterPause);
        conclude(request, planner.plan(request.revisionBump()).join().forRequest(request));
    }

    /// Waits for the member list to be current. An entry may wait for a lost member, so a lack of progress ends this
    /// too.
    private void awaitReplay() throws InterruptedException {
        long commitIndex = node.report().getCommitIndex();
        long previous = -1;
        for (long applied; (applied = node.report().getAppliedIndex()) < commitIndex && applied > previous; ) {
            previous = applied;
            var _ = closed.await(config.electionNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /// Does nothing if the request was withdrawn, or if the member is stopping, which makes its queries fail.
    private synchronized void conclude(RecoveryFiles.Request request, RecoveryPlan plan) throws IOException {
        if (closed.getCount() == 0 || !request.equals(readRequest())) {
            return;
        }
        var refusal = plan.refusal();
        var description = plan.describe(PeerUrls.hasMoved(plan.listedUrls(), config.peerUrls()));
        boolean accepted = request.execute() && refusal.isEmpty();
        if (accepted) {
            AcceptedRecovery.accept(DiskMember.disk(config), config.memberDir(), plan);
            description.lines().filter(line -> !line.isEmpty()).forEach(line -> LOG.warning("recovery: " + line));
        } else if (request.execute()) {
            LOG.warning("refused the request for a recovery: " + refusal);
        }
        try {
            files.deleteRequest();
            files.writeResponse(request, new RecoveryFiles.Response(description, refusal));
        } finally {
            if (accepted) {
                close();
                onFatal.accept(new RestartException());
            }
        }
    }

    @Override
    public synchronized void close() {
        closed.countDown();
    }
}

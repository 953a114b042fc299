package dev.cetera.embed;

import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.IoErrors;
import dev.cetera.endpoint.Hosts;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Response;
import dev.cetera.http.WebPolicy;
import dev.cetera.listener.HttpListener;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.bootstrap.HostResolver;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.node.join.Damage;
import dev.cetera.node.join.Joiner;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.peer.api.AutopilotEndpoints;
import dev.cetera.peer.client.AddressResolver;
import dev.cetera.peer.client.HttpPeerClient;
import dev.cetera.tls.ClientTls;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;

/// Runs a [Joiner] before a member with `--autopilot` starts, and again if the start finds damage. Meanwhile it serves
/// the member's report on the peer URLs, and the probes on the metrics URLs. Stateless.
final class JoinStep {
    private static final long RETRY_INTERVAL_MILLIS = 200;
    private static final Log LOG = Log.of("autopilot");
    private static final Response NOT_JOINED = Response.error(503, "the member has not joined its cluster yet");

    /// Starts the member from its directory.
    @FunctionalInterface
    interface Starter {
        Cetera start() throws IOException;
    }

    private JoinStep() {}

    /// Blocks until the member has joined a cluster, and starts it.
    ///
    /// @param cancelled polled while it waits; the start then fails, as it does after an interrupt
    /// @param bootstrapPermission whether the member may bootstrap a cluster if it finds none
    static Cetera start(
            Config config,
            ClientSockets sockets,
            BooleanSupplier cancelled,
            BootstrapPermission bootstrapPermission,
            Starter starter)
            throws IOException {
        var actions = new ConcurrentLinkedQueue<AutopilotAction>();
        var memberConfig = DiskMember.memberConfig(config);
        var environment = new Joiner.Environment(
                DiskMember.disk(memberConfig),
                WalOptions.DEFAULTS,
                TimeSource.system(),
                new SecureRandom(),
                actions::add,
                request -> JoinSignatures.sign(config, request),
                bootstrapPermission,
                // Its time for retries begins when it is created, and a member may wait for days.
                url -> new HostResolver().resolve(url));
        var damageReason = "";
        while (true) {
            var joiner = Joiner.open(memberConfig, environment, damageReason);
            if (joiner != null) {
                run(joiner, config, sockets, cancelled);
            }
            try {
                var cetera = starter.start();
                actions.forEach(action -> cetera.metrics().cluster.recordAutopilotAction(action.label()));
                return cetera;
            } catch (IOException | UncheckedIOException e) {
                if (joiner != null || !damageReason.isEmpty() || !isRepairable(config, e)) {
                    throw e;
                }
                damageReason = String.valueOf(e.getMessage());
            }
        }
    }

    /// Returns whether autopilot repairs a failure at the member's next start.
    static boolean isRepairable(Config config, Throwable failure) {
        return config.settings().get(MemberSetting.AUTOPILOT)
                && config.clustering().restart() == Clustering.Restart.AS_MEMBER
                && Damage.isDamage(failure, DiskMember.memberConfig(config));
    }

    /// Records the failure of a running member if its next start can repair it.
    static void recordFailure(Config config, Throwable failure, List<Member> members) {
        try {
            if (isRepairable(config, failure)) {
                var memberConfig = DiskMember.memberConfig(config);
                Damage.record(
                        DiskMember.disk(memberConfig), memberConfig, String.valueOf(failure.getMessage()), members);
            }
        } catch (IOException e) {
            LOG.error("cannot record the damage for the next start (" + IoErrors.describe(e) + ")");
        }
    }

    private static void run(Joiner joiner, Config config, ClientSockets sockets, BooleanSupplier cancelled)
            throws IOException {
        // A new voter that cannot start may cost the quorum.
        DiscoveryStep.checkCanStart(config, sockets);
        var httpListeners = new ArrayList<HttpListener>();
        var eventLoops = EventLoops.create();
        try {
            var listeners = new Listeners(config, eventLoops, () -> true);
            var peerTls = listeners.peerDialTls();
            var _ = listeners.clientAddresses();
            for (var address : listeners.peerAddresses()) {
                httpListeners.add(HttpListener.bind(
                        eventLoops, address, WebPolicy.forPeerPort(config), ConnectionTimeouts.DEFAULT));
                httpListeners.getLast().serve(peerRoutes(joiner));
            }
            for (var url : config.addresses().listenMetrics()) {
                httpListeners.add(HttpListener.bind(
                        eventLoops,
                        listeners.metricsAddress(url),
                        WebPolicy.forMetricsPort(config),
                        ConnectionTimeouts.DEFAULT));
                httpListeners.getLast().serve(probeRoutes());
            }
            for (int round = 0; !attempt(joiner, config, eventLoops, peerTls, round); round++) {
                if (cancelled.getAsBoolean()) {
                    throw new InterruptedIOException("stopped while waiting to join a cluster");
                }
                Thread.sleep(RETRY_INTERVAL_MILLIS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting to join a cluster");
        } finally {
            httpListeners.forEach(HttpListener::close);
            eventLoops.close();
        }
    }

    /// Each round has new connections and begins at another address of each name, so that all of them are reached.
    private static boolean attempt(Joiner joiner, Config config, EventLoops eventLoops, ClientTls tls, int round)
            throws IOException {
        AddressResolver rotatingResolver = name -> {
            var addresses = Hosts.addresses(name);
            Arrays.sort(addresses, Comparator.comparing(InetAddress::getHostAddress));
            Collections.rotate(Arrays.asList(addresses), round);
            return addresses;
        };
        try (var client =
                new HttpPeerClient(eventLoops, tls, config.raft().electionMillis(), () -> 0, rotatingResolver)) {
            return joiner.attempt(
                            client, task -> Thread.ofVirtual().name("join").start(task))
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException ioError) {
                throw ioError;
            }
            throw e;
        }
    }

    private static HttpRouter peerRoutes(Joiner joiner) {
        HttpRouter.Handler defaultHandler = (request, reply) -> {
            // Every raft request names the peer URLs of its sender.
            var senderUrls = request.headers().get("X-PeerURLs");
            if (senderUrls != null) {
                joiner.addKnownUrls(List.of(senderUrls.split(",", -1)));
            }
            reply.accept(NOT_JOINED);
        };
        return new HttpRouter(
                Map.of(AutopilotEndpoints.REPORT_PATH, AutopilotEndpoints.report(joiner::report), "/", defaultHandler));
    }

    private static HttpRouter probeRoutes() {
        return new HttpRouter(Map.of(
                "/livez", (_, reply) -> reply.accept(Response.text(200, "ok\n")),
                "/", (_, reply) -> reply.accept(NOT_JOINED)));
    }
}

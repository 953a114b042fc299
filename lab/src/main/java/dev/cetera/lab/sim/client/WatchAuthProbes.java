package dev.cetera.lab.sim.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.lab.sim.rpc.SimChannel;
import dev.cetera.node.Caller;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;

/// Opens watches whose permissions get revoked, one at a time, each for a while on one member. A watcher uses a token
/// registered in the log, or none if there is no such token. The probes check that a watcher receives no change made
/// after it lost permission, and is notified of the loss; that a watcher that requires a leader is disconnected when
/// its member has none, and only then; and that idle watchers receive progress notifications. Confined to the
/// simulation thread.
public final class WatchAuthProbes {
    private static final int PAUSE_MILLIS = 1_000;

    /// Each second, a probe ends with a chance of one in this many.
    private static final int CANCEL_ONE_IN = 15;

    /// The deadline for closing streams that require a leader. A member checks for a leader once per election
    /// timeout and closes them at the third miss. A slow client link may add a second.
    private static final long CLOSED_WITHIN =
            (4L * Host.ELECTION_TICKS * Host.TICK_MILLIS + 2_000) * EventQueue.MILLISECOND;

    /// The deadline for keep-alive streams, which are notified sooner: at the first tick after three election timeouts.
    private static final long NOTIFIED_WITHIN = 4L * Host.ELECTION_TICKS * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    /// The allowed delay of a progress notification, for a slow clock, a few loop steps and a slow client.
    private static final long PROGRESS_SLACK = 1_500 * EventQueue.MILLISECOND;

    private static final ByteString ALL = ByteString.copyFrom(new byte[] {0});

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final EventQueue eventQueue;
    private final Random random;
    private final SimEndpoints simEndpoints;
    private final List<Host> hosts;
    private final ReferenceLog referenceLog;
    private final long progressNanos;

    /// The time since which each host has had no leader.
    private final Map<Host, Long> leaderlessSince = new HashMap<>();

    /// The time at which each host last regained a leader.
    private final Map<Host, Long> hasLeaderSince = new HashMap<>();

    private boolean stopped;

    /// Creates the probes.
    ///
    /// @param hosts a live view of all hosts
    /// @param progressNanos the interval of progress notifications
    public WatchAuthProbes(
            EventQueue eventQueue,
            Random random,
            SimEndpoints simEndpoints,
            List<Host> hosts,
            ReferenceLog referenceLog,
            long progressNanos) {
        this.eventQueue = eventQueue;
        this.random = random;
        this.simEndpoints = simEndpoints;
        this.hosts = hosts;
        this.referenceLog = referenceLog;
        this.progressNanos = progressNanos;
    }

    public void start() {
        eventQueue.schedule((1 + random.nextInt(PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            if (stopped) {
                return;
            }
            var serving = hosts.stream().filter(host -> host.services() != null).toList();
            if (serving.isEmpty()) {
                start();
            } else {
                new ProbeWatcher(serving.get(random.nextInt(serving.size()))).watch();
            }
        });
    }

    /// Tracks whether a member has a leader, after one of its steps.
    public void inspect(Host host) {
        if (host.state().status().leader() != 0) {
            if (leaderlessSince.remove(host) != null) {
                hasLeaderSince.put(host, eventQueue.now());
            }
        } else if (leaderlessSince.putIfAbsent(host, eventQueue.now()) == null) {
            awaitNoLeaderNotification(host);
        }
    }

    /// Registers for the no-leader notification, as a keep-alive stream does, and checks that it arrives in time.
    private void awaitNoLeaderNotification(Host host) {
        int incarnation = host.incarnation();
        long since = eventQueue.now();
        var notified = new AtomicBoolean();
        Runnable listener = () -> notified.set(true);
        host.node().addNoLeaderListener(listener);
        eventQueue.schedule(NOTIFIED_WITHIN, () -> {
            if (host.incarnation() == incarnation) {
                host.node().removeNoLeaderListener(listener);
            }
            boolean hadLeader = leaderlessSince.getOrDefault(host, eventQueue.now()) != since;
            boolean wasInterrupted = host.incarnation() != incarnation || host.scheduler.awakeSince() > since;
            ReferenceLog.check(
                    notified.get() || hadLeader || wasInterrupted,
                    () -> host + " does not notify lease keep-alive streams that it has no leader");
        });
    }

    /// Opens a watch with `progress_notify` on every member. Call only on an idle cluster, because an unsynced
    /// watcher gets no progress notifications.
    public void openIdleWatches() {
        for (var host : hosts) {
            if (host.services() != null) {
                new IdleWatcher(host).watch();
            }
        }
    }

    public void stop() {
        stopped = true;
    }

    private static WatchRequest createRequest(WatchCreateRequest.Builder watch) {
        return WatchRequest.newBuilder().setCreateRequest(watch).build();
    }

    private final class IdleWatcher extends ClientCall.Listener<WatchResponse> {
        private final Host host;
        private boolean notified;
        private boolean redirected;

        IdleWatcher(Host host) {
            this.host = host;
        }

        void watch() {
            var channel = simEndpoints.channelTo(host);
            int brokenCallsAtStart = channel.brokenCalls();
            var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.request(Integer.MAX_VALUE);
            call.sendMessage(createRequest(
                    WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setProgressNotify(true)));
            eventQueue.schedule(
                    progressNanos + PROGRESS_SLACK,
                    () -> ReferenceLog.check(
                            notified || redirected || channel.brokenCalls() != brokenCallsAtStart,
                            () -> host + " sends no progress notification to an idle watcher"));
        }

        @Override
        public void onMessage(WatchResponse response) {
            notified |= !response.getCreated() || response.getCanceled();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            redirected = Refusal.REDIRECTED.equals(status.getDescription());
        }
    }

    private final class ProbeWatcher extends ClientCall.Listener<WatchResponse> {
        private final Host host;
        private final int incarnation;
        private final SimChannel channel;

        /// The channel's count of broken calls when this call began.
        private final int brokenCallsAtStart;

        private final ClientCall<WatchRequest, WatchResponse> call;
        private final long startNanos = eventQueue.now();

        /// The time of the last response.
        private long lastResponseNanos = startNanos;

        private String user = "";
        private ByteString key = ALL;
        private ByteString rangeEnd = ALL;
        private boolean created;

        /// The time since which the member has known that this watch lacks permission.
        private long deniedSince = Long.MAX_VALUE;

        private boolean closed;

        ProbeWatcher(Host host) {
            this.host = host;
            this.incarnation = host.incarnation();
            this.channel = simEndpoints.channelTo(host);
            this.brokenCallsAtStart = channel.brokenCalls();
            this.call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void watch() {
            var headers = new Metadata();
            headers.put(HAS_LEADER, "true");
            var tokens = List.copyOf(referenceLog.tokens().entrySet());
            if (!tokens.isEmpty()) {
                var token = tokens.get(random.nextInt(tokens.size()));
                headers.put(TOKEN, token.getKey());
                user = token.getValue();
                chooseRange();
            }
            call.start(this, headers);
            call.request(Integer.MAX_VALUE);
            call.sendMessage(
                    createRequest(WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd)));
            scheduleCheck();
        }

        /// Picks a range that is granted to some role, often one of this user's.
        private void chooseRange() {
            var granted = referenceLog.authState().roles().values().stream()
                    .flatMap(List::stream)
                    .toList();
            if (!granted.isEmpty()) {
                var permission = granted.get(random.nextInt(granted.size()));
                key = permission.getKey();
                rangeEnd = permission.getRangeEnd();
            }
        }

        private void scheduleCheck() {
            eventQueue.schedule(EventQueue.SECOND, () -> {
                if (closed) {
                    return;
                }
                checkClosedWithoutLeader();
                checkCanceledWithoutPermission();
                boolean isLeaderless = leaderlessSince.containsKey(host) && host.incarnation() == incarnation;
                if (stopped || (!isLeaderless && random.nextInt(CANCEL_ONE_IN) == 0)) {
                    call.cancel("the probe is finished", null);
                } else {
                    scheduleCheck();
                }
            });
        }

        private void checkClosedWithoutLeader() {
            // The error is queued behind any events that wait for a slow client.
            long since = Math.max(
                    leaderlessSince.getOrDefault(host, eventQueue.now()),
                    Math.max(lastResponseNanos, host.scheduler.awakeSince()));
            ReferenceLog.check(
                    !isConnected() || eventQueue.now() - since < CLOSED_WITHIN,
                    () -> host + " keeps require-leader streams open without a leader");
        }

        private boolean isConnected() {
            return host.incarnation() == incarnation && channel.brokenCalls() == brokenCallsAtStart;
        }

        /// Checks that a watch without permission is canceled. A member rechecks all watches when permissions
        /// change, within the same deadline as for a lost leader.
        private void checkCanceledWithoutPermission() {
            if (!created || !isConnected()) {
                return;
            }
            var caller = user.isEmpty() ? new Caller.Anonymous() : new Caller.User(user);
            boolean isPermitted =
                    host.node().asCaller(caller).checkWatchPermission(key.toByteArray(), rangeEnd.toByteArray())
                            == null;
            deniedSince = isPermitted ? Long.MAX_VALUE : Math.min(deniedSince, eventQueue.now());
            long since = Math.max(deniedSince, Math.max(lastResponseNanos, host.scheduler.awakeSince()));
            ReferenceLog.check(
                    eventQueue.now() - since < CLOSED_WITHIN,
                    () -> host + " does not cancel the watch of '" + user + "' after a permission loss");
        }

        @Override
        public void onMessage(WatchResponse response) {
            lastResponseNanos = eventQueue.now();
            created |= response.getCreated();
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                ReferenceLog.check(
                        referenceLog.mayHaveWatched(revision, user, key, rangeEnd),
                        () -> "'" + user + "' received an event of revision " + revision + " from " + host
                                + " after losing permission");
            }
            if (response.getCanceled()) {
                call.cancel("the watch is canceled", null);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closed = true;
            if (Refusal.NO_LEADER.text().equals(status.getDescription())) {
                checkLeaderWasLost();
            }
            start();
        }

        /// Checks that the member had no leader at some time since this watch began, however late the error arrives.
        private void checkLeaderWasLost() {
            boolean wasLost = leaderlessSince.containsKey(host) || hasLeaderSince.getOrDefault(host, 0L) >= startNanos;
            ReferenceLog.check(
                    wasLost || host.incarnation() != incarnation,
                    () -> host + " closes a require-leader stream although it has a leader");
        }
    }
}

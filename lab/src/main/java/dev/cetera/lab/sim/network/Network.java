package dev.cetera.lab.sim.network;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The simulated network between hosts. It drops, delays, duplicates, splits and reorders messages, but never forges
/// them. Confined to the simulation thread.
public final class Network {
    /// Observes each outgoing message, and may replace it to simulate an injected bug.
    public interface Tap {
        default Message onSend(Host from, Message message) {
            return message;
        }

        /// Returns forged replies that are delivered to the sender immediately.
        default List<Message> forgedReplies(Message message) {
            return List.of();
        }

        default void onReceive(Message message) {}

        /// Called after the last chunk of a snapshot has arrived, just before the member installs it.
        default void beforeSnapshotInstall(Host to) {}
    }

    /// How long a host's old URLs keep working after a move. By then, reachable members have persisted the new
    /// URLs, and they contact the others.
    private static final long MOVE_GRACE_PERIOD = 10 * EventQueue.SECOND;

    /// The time after a start in which peers may still have the announcement of the previous process.
    private static final long ANNOUNCEMENT_DELAY = 2 * EventQueue.SECOND;

    /// The route from one host to another.
    private static final class Route {
        boolean cut;
        long extraNanos;

        /// The arrival time of the last in-order message. Later ones do not arrive before it.
        long lastArrival;

        long openSince;
    }

    /// The transport of each host's latest incarnation.
    private final Map<Host, SimTransport> transports = new HashMap<>();

    /// For each leader, the time until which its new entries are dropped.
    private final Map<Host, Long> dropNewEntriesUntil = new HashMap<>();

    private record HostPair(Host from, Host to) {}

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Tap tap;
    private final Map<String, Host> byUrl = new TreeMap<>();
    private final Map<Host, Long> movedAt = new HashMap<>();
    private final Map<HostPair, Route> routes = new HashMap<>();

    /// The drop rate, per thousand messages. The rates below use the same unit.
    private int dropRate;

    private int duplicateRate;
    private int reorderRate;
    private int splitRate;

    /// The baseline rate, per thousand, at which multi-entry appends are split. It models entry sizes, so it holds
    /// for the whole run.
    private final int baseSplitRate;

    private final Map<String, Integer> transferEvents = new TreeMap<>();

    public Network(EventQueue eventQueue, Trace trace, Random random, Tap tap) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.tap = tap;
        this.baseSplitRate = random.nextInt(3) * 300;
        this.splitRate = baseSplitRate;
    }

    public void add(Host host) {
        byUrl.put(Host.peerUrl(host.name), host);
    }

    /// Makes a host reachable at new URLs.
    public void move(Host host, List<String> urls) {
        urls.forEach(url -> byUrl.put(url, host));
        movedAt.put(host, eventQueue.now());
        eventQueue.schedule(MOVE_GRACE_PERIOD, () -> {
            boolean movedAgain = eventQueue.now() - movedAt.getOrDefault(host, 0L) < MOVE_GRACE_PERIOD;
            if (!movedAgain) {
                byUrl.entrySet().removeIf(entry -> entry.getValue() == host && !urls.contains(entry.getKey()));
            }
        });
    }

    /// Gives a URL to a host, at once.
    public void assign(String url, Host host) {
        byUrl.put(url, host);
    }

    /// Makes a URL unreachable, at once.
    public void release(String url) {
        byUrl.remove(url);
    }

    public @Nullable Host hostAt(String url) {
        return byUrl.get(url);
    }

    /// Returns the number of snapshots that arrived complete.
    public int snapshotCount() {
        return transferEvents.getOrDefault(SnapshotTransfer.COMPLETE, 0);
    }

    /// Returns how often each event of a [SnapshotTransfer] occurred.
    public Map<String, Integer> transferEvents() {
        return transferEvents;
    }

    // Faults

    public void cut(Host from, Host to) {
        route(from, to).cut = true;
    }

    /// Drops the entries of a leader's own term for a while. Older entries still arrive.
    public void dropNewEntries(Host leader, long nanos) {
        dropNewEntriesUntil.put(leader, eventQueue.now() + nanos);
    }

    public void reconnect(Host from, Host to) {
        reconnect(route(from, to));
    }

    private void reconnect(Route route) {
        if (route.cut) {
            route.cut = false;
            route.openSince = eventQueue.now();
        }
    }

    public void slowDown(Host from, Host to, long nanos) {
        route(from, to).extraNanos = nanos;
    }

    public void setFaultRates(
            int lostPerThousand, int duplicatedPerThousand, int reorderedPerThousand, int splitPerThousand) {
        dropRate = lostPerThousand;
        duplicateRate = duplicatedPerThousand;
        reorderRate = reorderedPerThousand;
        splitRate = splitPerThousand;
    }

    public void heal() {
        setFaultRates(0, 0, 0, baseSplitRate);
        for (var route : routes.values()) {
            reconnect(route);
            route.extraNanos = 0;
        }
        dropNewEntriesUntil.clear();
    }

    /// Checks that a member's transport uses the peer URLs of its membership, whether it learned them from its log
    /// or from a snapshot.
    public void checkAddresses(Host host) {
        var peerUrls = Objects.requireNonNull(transports.get(host)).peerUrls;
        var expected = addresses(host.state().membership());
        ReferenceLog.check(
                peerUrls.equals(expected),
                () -> host + " dials its peers at " + peerUrls + ", but its membership has " + expected);
    }

    private static Map<Long, String> addresses(Membership members) {
        var urls = new TreeMap<Long, String>();
        members.members()
                .forEach(member -> urls.put(member.id(), member.peerUrls().getFirst()));
        return urls;
    }

    /// Returns whether a request and its response would get through now.
    public boolean canCall(Host source, Host other) {
        return other.isUp() && canReach(source, other);
    }

    /// Like [#canCall], but `other` may also be waiting to join a cluster.
    public boolean canReach(Host source, Host other) {
        return other.isRunning()
                && !other.scheduler.isPaused()
                && !route(source, other).cut
                && !route(other, source).cut;
    }

    private Route route(Host from, Host to) {
        return routes.computeIfAbsent(new HostPair(from, to), _ -> new Route());
    }

    long delay(Host from, Host to) {
        long nanos = (100 + random.nextInt(1_500)) * EventQueue.MICROSECOND;
        return nanos + route(from, to).extraNanos;
    }

    /// Closes the connections of a process that has ended, after the messages that are in flight.
    public void onProcessEnded(Host ended, List<Host> hosts) {
        hosts.stream()
                .filter(peer -> peer.isUp() && !route(ended, peer).cut)
                .forEach(peer -> refuseConnections(ended, peer));
    }

    /// Makes `observer` see that `peer` refuses connections, which a firewall can cause while the peer runs.
    public void refuseConnections(Host peer, Host observer) {
        long id = peer.memberId();
        long delay = Math.max(0, route(peer, observer).lastArrival - eventQueue.now()) + delay(peer, observer);
        observer.schedule(
                observer.incarnation(),
                delay,
                () -> observer.engine().receiver().disconnected(id));
    }

    // Messages

    /// Returns a new transport for a member. It knows only the peers that the member registers with it.
    public RaftTransport newTransport(Host sender) {
        var transport = new SimTransport(sender, sender.incarnation());
        transports.put(sender, transport);
        return transport;
    }

    /// Ends the snapshot transfers that a member is sending, as its real transport does when it is closed.
    public void closeTransport(Host sender) {
        Objects.requireNonNull(transports.get(sender)).transfers.forEach(transfer -> transfer.end(false));
    }

    private final class SimTransport implements RaftTransport {
        private final Host sender;
        private final int incarnation;
        private final Map<Long, Host> remotes = new TreeMap<>();
        private final List<SnapshotTransfer> transfers = new ArrayList<>();

        /// Whether each peer has announced failover. After a restart of the peer, that is stale for a while.
        private final Map<Long, Boolean> announcements = new TreeMap<>();

        /// The peer URLs that the sender has registered. They are resolved for each message.
        private Map<Long, String> peerUrls = new TreeMap<>();

        SimTransport(Host sender, int incarnation) {
            this.sender = sender;
            this.incarnation = incarnation;
        }

        @Override
        public void send(List<Message> messages) {
            for (var message : messages) {
                for (var forgedReply : tap.forgedReplies(message)) {
                    sender.schedule(
                            incarnation, 0, () -> sender.engine().receiver().receive(forgedReply));
                }
                var outgoingMessage = tap.onSend(sender, message);
                if (outgoingMessage instanceof Message.Append append
                        && !append.entries().isEmpty()) {
                    sendAppend(append);
                } else {
                    send(outgoingMessage);
                }
            }
        }

        private void sendAppend(Message.Append original) {
            var olderEntries = original.entries().stream()
                    .takeWhile(entry -> entry.term() < original.term())
                    .toList();
            if (eventQueue.now() < dropNewEntriesUntil.getOrDefault(sender, 0L)
                    && olderEntries.size() < original.entries().size()) {
                if (!olderEntries.isEmpty()) {
                    send(new Message.Append(
                            original.to(),
                            original.from(),
                            original.term(),
                            original.prevTerm(),
                            original.prevIndex(),
                            olderEntries,
                            original.commit()));
                }
            } else if (original.entries().size() > 1 && random.nextInt(1000) < splitRate) {
                split(original);
            } else {
                send(original);
            }
        }

        /// Splits an append in two, as a leader with larger entries would. The second part may be dropped.
        private void split(Message.Append original) {
            int headSize = 1 + random.nextInt(original.entries().size() - 1);
            var last = original.entries().get(headSize - 1);
            var head = original.entries().subList(0, headSize);
            var tail = original.entries().subList(headSize, original.entries().size());
            send(new Message.Append(
                    original.to(),
                    original.from(),
                    original.term(),
                    original.prevTerm(),
                    original.prevIndex(),
                    head,
                    original.commit()));
            if (random.nextInt(3) != 0) {
                send(new Message.Append(
                        original.to(),
                        original.from(),
                        original.term(),
                        last.term(),
                        last.index(),
                        tail,
                        original.commit()));
            }
        }

        private void send(Message message) {
            var to = find(message.to());
            ReferenceLog.check(
                    !message.isExtension() || supportsFailover(message.to()),
                    () -> to + " receives an extension that it has not announced");
            var name = to == null ? "nobody" : to.name;
            if (isPlainHeartbeat(message)) {
                trace.addToHash(sender.name, "->", name, MessageFormatter.of(message));
            } else {
                trace.add(sender.name, "->", name, MessageFormatter.of(message));
            }
            if (to == null || isInOtherCluster(to)) {
                return;
            }
            var route = route(sender, to);
            if (route.cut || random.nextInt(1000) < dropRate) {
                if (random.nextInt(3) == 0) {
                    unreachable(message.to(), random.nextInt(300));
                }
                return;
            }
            long arrival = eventQueue.now() + delay(sender, to);
            if (random.nextInt(1000) < reorderRate) {
                arrival += random.nextInt(400) * EventQueue.MILLISECOND;
            } else {
                arrival = Math.max(arrival, route.lastArrival);
                route.lastArrival = arrival;
            }
            int targetIncarnation = to.incarnation();
            var bytes = MessageCodec.encode(message);
            eventQueue.scheduleAt(arrival, () -> deliver(to, targetIncarnation, decoded(bytes)));
            // Proposals are never duplicated: raft relies on the transport for that, and would append both.
            if (random.nextInt(1000) < duplicateRate && !(message instanceof Message.Propose)) {
                long duplicateArrival = arrival + random.nextInt(400) * EventQueue.MILLISECOND;
                eventQueue.scheduleAt(duplicateArrival, () -> deliver(to, to.incarnation(), decoded(bytes)));
            }
        }

        /// The real transport compares the cluster IDs.
        private boolean isInOtherCluster(Host to) {
            return to.clusterId() != 0 && to.clusterId() != sender.clusterId();
        }

        private static boolean isPlainHeartbeat(Message message) {
            return message instanceof Message.Health
                    || (message instanceof Message.Heartbeat heartbeat && heartbeat.context().length == 0)
                    || (message instanceof Message.HeartbeatReply reply && reply.context().length == 0);
        }

        private void deliver(Host to, int targetIncarnation, Message message) {
            if (route(sender, to).cut) {
                return; // the route was cut while the message was in flight
            }
            if (!to.isUp() || to.incarnation() != targetIncarnation || isInOtherCluster(to)) {
                unreachable(message.to(), 0);
                return;
            }
            to.schedule(targetIncarnation, 0, () -> {
                var receiver = to.engine();
                if (message.isExtension() && !to.supportsFailover()) {
                    to.countEvent("stale announcements");
                    return; // the real transport posts it to a path that this program does not serve
                }
                if (receiver.state().membership().isRemoved(message.from())) {
                    reportRemoved(message.to());
                    return;
                }
                // A connecting peer announces its URLs, so that a member without a log can reply.
                Objects.requireNonNull(transports.get(to)).remotes.put(message.from(), sender);
                if (receiver.receiver().receive(message)) {
                    tap.onReceive(message);
                } else {
                    trace.add(to.name, "drops", MessageFormatter.of(message));
                }
            });
        }

        private void unreachable(long member, int delayMillis) {
            report(delayMillis * EventQueue.MILLISECOND, receiver -> receiver.unreachable(member));
        }

        private void reportRemoved(long peer) {
            report(EventQueue.MILLISECOND, receiver -> receiver.removed(peer));
        }

        private void report(long delayNanos, java.util.function.Consumer<RaftReceiver> report) {
            sender.schedule(
                    incarnation, delayNanos, () -> report.accept(sender.engine().receiver()));
        }

        private @Nullable Host find(long member) {
            var url = peerUrls.get(member);
            var host = url == null ? null : byUrl.get(url);
            return host == null || host == sender || isInOtherCluster(host) ? remotes.get(member) : host;
        }

        @Override
        public void updateMembers(Membership membership) {
            peerUrls = addresses(membership);
        }

        @Override
        public void addRemotes(List<Member> others) {
            for (var other : others) {
                var host = byUrl.get(other.peerUrls().getFirst());
                if (host != null && host != sender) {
                    remotes.put(other.id(), host);
                }
            }
        }

        @Override
        public List<String> announcedUrls(long member) {
            return byUrl.keySet().stream()
                    .filter(url -> byUrl.get(url) == remotes.get(member))
                    .sorted()
                    .toList();
        }

        @Override
        public List<Member> earlyCallers(long clusterId, long memberId) {
            return byUrl.entrySet().stream()
                    .filter(url -> canCall(sender, url.getValue())
                            && url.getValue().clusterId() == clusterId
                            && url.getValue().state().membership().member(memberId) != null)
                    .map(url -> Member.of(url.getValue().memberId(), List.of(url.getKey()), ""))
                    .toList();
        }

        @Override
        public List<Member> knownRemotes() {
            return new TreeMap<>(byUrl)
                    .entrySet().stream()
                            .flatMap(url -> remotes.entrySet().stream()
                                    .filter(remote -> remote.getValue() == url.getValue()
                                            && !peerUrls.containsKey(remote.getKey()))
                                    .map(remote -> Member.of(remote.getKey(), List.of(url.getKey()), "")))
                            .toList();
        }

        @Override
        public OptionalLong activeSince(long member) {
            var to = find(member);
            return to == null || !canCall(sender, to) || to.memberId() != member
                    ? OptionalLong.empty()
                    : OptionalLong.of(sender.clock.nanosAt(route(sender, to).openSince));
        }

        @Override
        public boolean supportsFailover(long member) {
            var to = find(member);
            if (to == null) {
                return false;
            }
            if (!announcements.containsKey(member) || eventQueue.now() - to.startedAt() > ANNOUNCEMENT_DELAY) {
                announcements.put(member, to.supportsFailover());
            }
            return announcements.getOrDefault(member, false);
        }

        // Snapshots

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            var to = find(snapshot.message().to());
            trace.add(sender.name, "->", to == null ? "nobody" : to.name, MessageFormatter.of(snapshot.message()));
            var link = new SnapshotRoute(this, to == null ? sender : to);
            var transfer = new SnapshotTransfer(eventQueue, trace, random, link, sender, snapshot);
            transfers.removeIf(SnapshotTransfer::hasEnded);
            transfers.add(transfer);
            transfer.start(to == null || isInOtherCluster(to) ? null : to);
        }
    }

    /// Decodes a message. Members receive the wire encoding, so that codec bugs show.
    private static Message decoded(byte[] bytes) throws MalformedException {
        if (MessageCodec.decode(bytes) instanceof MessageCodec.Decoded.RaftMessage(var message)) {
            return message;
        }
        throw ReferenceLog.violation("not a raft message: " + HexFormat.of().formatHex(bytes));
    }

    /// The view that one [SnapshotTransfer] has of the network.
    private final class SnapshotRoute implements SnapshotTransfer.Link {
        private final SimTransport transport;
        private final Host to;

        SnapshotRoute(SimTransport transport, Host to) {
            this.transport = transport;
            this.to = to;
        }

        @Override
        public long delay() {
            return Network.this.delay(transport.sender, to);
        }

        @Override
        public boolean isCut() {
            return route(transport.sender, to).cut;
        }

        @Override
        public Message.InstallSnapshot encodeAndDecode(Message.InstallSnapshot message) throws MalformedException {
            return (Message.InstallSnapshot) decoded(MessageCodec.encode(message));
        }

        @Override
        public void beforeInstall() {
            tap.beforeSnapshotInstall(to);
        }

        @Override
        public void count(String event) {
            transferEvents.merge(event, 1, Integer::sum);
        }
    }
}

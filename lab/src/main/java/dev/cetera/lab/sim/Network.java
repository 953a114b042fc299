package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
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
final class Network {
    /// Observes each outgoing message, and may replace it to simulate an injected bug.
    interface Tap {
        Message leaving(Host from, Message message);

        /// Returns forged replies that are delivered to the sender immediately.
        List<Message> echo(Message message);

        void arriving(Message message);

        /// Called after the last chunk of a snapshot has arrived, just before the member installs it.
        void completing(Host to);
    }

    /// How long a host's old URLs keep working after a move. By then, reachable members have persisted the new
    /// URLs, and they contact the others.
    private static final long MOVE_GRACE_PERIOD = 10 * EventQueue.SECOND;

    /// The route from one host to another.
    private static final class Route {
        boolean cut;
        long extraNanos;

        /// The arrival time of the last in-order message. Later ones do not arrive before it.
        long lastArrival;

        long openSince;
    }

    /// The transport of each host's latest incarnation.
    private final Map<Host, Outgoing> outgoings = new HashMap<>();

    /// For each leader, the time until which its new entries are dropped.
    private final Map<Host, Long> stutters = new HashMap<>();

    private record Pair(Host from, Host to) {}

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Tap tap;
    private final Map<String, Host> byUrl = new TreeMap<>();
    private final Map<Host, Long> movedAt = new HashMap<>();
    private final Map<Pair, Route> routes = new HashMap<>();

    /// The drop rate, per thousand messages. The rates below use the same unit.
    private int lost;

    private int duplicated;
    private int reordered;
    private int splitRate;

    /// The baseline rate, per thousand, at which multi-entry appends are split. It models entry sizes, so it holds
    /// for the whole run.
    private final int baseSplitRate;

    private final Map<String, Integer> transferEvents = new TreeMap<>();

    Network(EventQueue eventQueue, Trace trace, Random random, Tap tap) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.tap = tap;
        this.baseSplitRate = random.nextInt(3) * 300;
        this.splitRate = baseSplitRate;
    }

    void add(Host host) {
        byUrl.put(Host.peerUrl(host.name), host);
    }

    /// Makes a host reachable at new URLs.
    void move(Host host, List<String> urls) {
        urls.forEach(url -> byUrl.put(url, host));
        movedAt.put(host, eventQueue.now());
        eventQueue.in(MOVE_GRACE_PERIOD, () -> {
            boolean again = eventQueue.now() - movedAt.getOrDefault(host, 0L) < MOVE_GRACE_PERIOD;
            if (!again) {
                byUrl.entrySet().removeIf(one -> one.getValue() == host && !urls.contains(one.getKey()));
            }
        });
    }

    /// Gives a URL to a host, at once.
    void assign(String url, Host host) {
        byUrl.put(url, host);
    }

    /// Makes a URL unreachable, at once.
    void release(String url) {
        byUrl.remove(url);
    }

    @Nullable
    Host at(String url) {
        return byUrl.get(url);
    }

    /// Returns the number of snapshots that arrived complete.
    int snapshots() {
        return transferEvents.getOrDefault(SnapshotTransfer.COMPLETE, 0);
    }

    /// Returns how often each event of a [SnapshotTransfer] occurred.
    Map<String, Integer> transferEvents() {
        return transferEvents;
    }

    // Faults

    void cut(Host from, Host to) {
        route(from, to).cut = true;
    }

    /// Drops the entries of a leader's own term for a while. Older entries still arrive.
    void stutter(Host leader, long nanos) {
        stutters.put(leader, eventQueue.now() + nanos);
    }

    void reconnect(Host from, Host to) {
        reconnect(route(from, to));
    }

    private void reconnect(Route route) {
        if (route.cut) {
            route.cut = false;
            route.openSince = eventQueue.now();
        }
    }

    void slowDown(Host from, Host to, long nanos) {
        route(from, to).extraNanos = nanos;
    }

    void disturb(int lostPerThousand, int duplicatedPerThousand, int reorderedPerThousand, int splitPerThousand) {
        lost = lostPerThousand;
        duplicated = duplicatedPerThousand;
        reordered = reorderedPerThousand;
        splitRate = splitPerThousand;
    }

    void heal() {
        disturb(0, 0, 0, baseSplitRate);
        for (var route : routes.values()) {
            reconnect(route);
            route.extraNanos = 0;
        }
        stutters.clear();
    }

    /// Checks that a member's transport uses the peer URLs of its membership, whether it learned them from its log
    /// or from a snapshot.
    void checkAddresses(Host host) {
        var known = Objects.requireNonNull(outgoings.get(host)).known;
        var wanted = addresses(host.state().membership());
        ReferenceLog.check(
                known.equals(wanted),
                () -> host + " dials its peers at " + known + ", but its membership has " + wanted);
    }

    private static Map<Long, String> addresses(Membership members) {
        var urls = new TreeMap<Long, String>();
        members.members()
                .forEach(member -> urls.put(member.id(), member.peerUrls().getFirst()));
        return urls;
    }

    /// Returns whether a request and its response would get through now.
    boolean connects(Host one, Host other) {
        return other.isUp() && reaches(one, other);
    }

    /// Like [#connects], but `other` may also be waiting to join a cluster.
    boolean reaches(Host one, Host other) {
        return other.isRunning() && !other.scheduler.isPaused() && !route(one, other).cut && !route(other, one).cut;
    }

    private Route route(Host from, Host to) {
        return routes.computeIfAbsent(new Pair(from, to), _ -> new Route());
    }

    long delay(Host from, Host to) {
        long nanos = (100 + random.nextInt(1_500)) * EventQueue.MICROSECOND;
        return nanos + route(from, to).extraNanos;
    }

    // Messages

    /// Returns a new transport for a member. It knows only the peers that the member registers with it.
    RaftTransport from(Host sender) {
        var outgoing = new Outgoing(sender, sender.life());
        outgoings.put(sender, outgoing);
        return outgoing;
    }

    private final class Outgoing implements RaftTransport {
        private final Host sender;
        private final int life;
        private final Map<Long, Host> remotes = new TreeMap<>();

        /// The peer URLs that the sender has registered. They are resolved for each message.
        private Map<Long, String> known = new TreeMap<>();

        Outgoing(Host sender, int life) {
            this.sender = sender;
            this.life = life;
        }

        @Override
        public void send(List<Message> messages) {
            for (var message : messages) {
                for (var echo : tap.echo(message)) {
                    sender.soon(life, 0, () -> sender.engine().receiver().receive(echo));
                }
                var leaving = tap.leaving(sender, message);
                if (leaving instanceof Message.Append append
                        && !append.entries().isEmpty()) {
                    append(append);
                } else {
                    send(leaving);
                }
            }
        }

        private void append(Message.Append whole) {
            var old = whole.entries().stream()
                    .takeWhile(entry -> entry.term() < whole.term())
                    .toList();
            if (eventQueue.now() < stutters.getOrDefault(sender, 0L)
                    && old.size() < whole.entries().size()) {
                if (!old.isEmpty()) {
                    send(new Message.Append(
                            whole.to(),
                            whole.from(),
                            whole.term(),
                            whole.prevTerm(),
                            whole.prevIndex(),
                            old,
                            whole.commit()));
                }
            } else if (whole.entries().size() > 1 && random.nextInt(1000) < splitRate) {
                split(whole);
            } else {
                send(whole);
            }
        }

        /// Splits an append in two, as a leader with larger entries would. The second part may be dropped.
        private void split(Message.Append whole) {
            int first = 1 + random.nextInt(whole.entries().size() - 1);
            var last = whole.entries().get(first - 1);
            var head = whole.entries().subList(0, first);
            var tail = whole.entries().subList(first, whole.entries().size());
            send(new Message.Append(
                    whole.to(), whole.from(), whole.term(), whole.prevTerm(), whole.prevIndex(), head, whole.commit()));
            if (random.nextInt(3) != 0) {
                send(new Message.Append(
                        whole.to(), whole.from(), whole.term(), last.term(), last.index(), tail, whole.commit()));
            }
        }

        private void send(Message message) {
            var to = find(message.to());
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
            if (route.cut || random.nextInt(1000) < lost) {
                if (random.nextInt(3) == 0) {
                    unreachable(message.to(), random.nextInt(300));
                }
                return;
            }
            long arrival = eventQueue.now() + delay(sender, to);
            if (random.nextInt(1000) < reordered) {
                arrival += random.nextInt(400) * EventQueue.MILLISECOND;
            } else {
                arrival = Math.max(arrival, route.lastArrival);
                route.lastArrival = arrival;
            }
            int target = to.life();
            var bytes = MessageCodec.encode(message);
            eventQueue.at(arrival, () -> arrive(to, target, decoded(bytes)));
            // Proposals are never duplicated: raft relies on the transport for that, and would append both.
            if (random.nextInt(1000) < duplicated && !(message instanceof Message.Propose)) {
                long again = arrival + random.nextInt(400) * EventQueue.MILLISECOND;
                eventQueue.at(again, () -> arrive(to, to.life(), decoded(bytes)));
            }
        }

        /// The real transport compares the cluster IDs.
        private boolean isInOtherCluster(Host to) {
            return to.clusterId() != 0 && to.clusterId() != sender.clusterId();
        }

        private static boolean isPlainHeartbeat(Message message) {
            return (message instanceof Message.Heartbeat beat && beat.context().length == 0)
                    || (message instanceof Message.HeartbeatReply reply && reply.context().length == 0);
        }

        private void arrive(Host to, int target, Message message) {
            if (route(sender, to).cut) {
                return; // the route was cut while the message was in flight
            }
            if (!to.isUp() || to.life() != target || isInOtherCluster(to)) {
                unreachable(message.to(), 0);
                return;
            }
            to.soon(target, 0, () -> {
                var inbound = to.engine();
                if (inbound.state().membership().isRemoved(message.from())) {
                    reportRemoved();
                    return;
                }
                // A connecting peer announces its URLs, so that a member without a log can reply.
                Objects.requireNonNull(outgoings.get(to)).remotes.put(message.from(), sender);
                if (inbound.receiver().receive(message)) {
                    tap.arriving(message);
                } else {
                    trace.add(to.name, "drops", MessageFormatter.of(message));
                }
            });
        }

        private void unreachable(long member, int delayMillis) {
            report(delayMillis * EventQueue.MILLISECOND, receiver -> receiver.unreachable(member));
        }

        private void reportRemoved() {
            report(EventQueue.MILLISECOND, RaftReceiver::removed);
        }

        private void report(long delayNanos, java.util.function.Consumer<RaftReceiver> report) {
            sender.soon(life, delayNanos, () -> report.accept(sender.engine().receiver()));
        }

        private @Nullable Host find(long member) {
            var url = known.get(member);
            var host = url == null ? null : byUrl.get(url);
            return host == null || host == sender || isInOtherCluster(host) ? remotes.get(member) : host;
        }

        @Override
        public void members(Membership now) {
            known = addresses(now);
        }

        @Override
        public void remotes(List<Member> others) {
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
        public List<Member> knownRemotes() {
            return new TreeMap<>(byUrl)
                    .entrySet().stream()
                            .flatMap(url -> remotes.entrySet().stream()
                                    .filter(remote ->
                                            remote.getValue() == url.getValue() && !known.containsKey(remote.getKey()))
                                    .map(remote -> Member.of(remote.getKey(), List.of(url.getKey()), "")))
                            .toList();
        }

        @Override
        public OptionalLong activeSince(long member) {
            var to = find(member);
            return to == null || !connects(sender, to) || to.memberId() != member
                    ? OptionalLong.empty()
                    : OptionalLong.of(sender.clock.at(route(sender, to).openSince));
        }

        // Snapshots

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            var to = find(snapshot.message().to());
            trace.add(sender.name, "->", to == null ? "nobody" : to.name, MessageFormatter.of(snapshot.message()));
            var link = new SnapshotRoute(this, to == null ? sender : to);
            new SnapshotTransfer(eventQueue, trace, random, link, sender, snapshot)
                    .start(to == null || isInOtherCluster(to) ? null : to);
        }
    }

    /// Decodes a message. Members receive the wire encoding, so that codec bugs show.
    private static Message decoded(byte[] bytes) throws MalformedException {
        if (MessageCodec.decode(bytes) instanceof MessageCodec.Decoded.RaftMessage(var message)) {
            return message;
        }
        throw ReferenceLog.broken("not a raft message: " + HexFormat.of().formatHex(bytes));
    }

    /// The view that one [SnapshotTransfer] has of the network.
    private final class SnapshotRoute implements SnapshotTransfer.Link {
        private final Outgoing way;
        private final Host to;

        SnapshotRoute(Outgoing way, Host to) {
            this.way = way;
            this.to = to;
        }

        @Override
        public long delay() {
            return Network.this.delay(way.sender, to);
        }

        @Override
        public boolean isCut() {
            return route(way.sender, to).cut;
        }

        @Override
        public Message.InstallSnapshot onTheWire(Message.InstallSnapshot message) throws MalformedException {
            return (Message.InstallSnapshot) decoded(MessageCodec.encode(message));
        }

        @Override
        public void completing() {
            tap.completing(to);
        }

        @Override
        public void count(String event) {
            transferEvents.merge(event, 1, Integer::sum);
        }
    }
}

package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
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

/// What lies between the hosts. It loses, delays, doubles, cuts up and overtakes; it does not invent.
/// Confined.
final class Network {
    /// Sees each message as it leaves, and may put another in its place; a program that is broken on purpose
    /// would send that.
    interface Tap {
        Message leaving(Host from, Message message);

        /// What comes back to the sender at once.
        List<Message> echo(Message message);

        void arriving(Message message);

        /// The last piece of a database is there; the member takes it next.
        void completing(Host to);
    }

    private static final int PIECE_BYTES = 3_000;

    /// So long a host is also reached where it was before it moved: who can hear of it has heard by then, and
    /// written it down. The others are spoken to by those who have.
    private static final long MOVING = 10 * EventQueue.SECOND;

    /// The route from one host to another.
    private static final class Route {
        boolean cut;
        long extraNanos;

        /// Nothing overtakes what is to arrive by then.
        long lastArrival;

        long openSince;
    }

    /// Of the newest life of each host.
    private final Map<Host, Outgoing> outgoings = new HashMap<>();

    /// Whose newest entries get lost until when.
    private final Map<Host, Long> stutters = new HashMap<>();

    private record Pair(Host from, Host to) {}

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Tap tap;
    private final Map<String, Host> byUrl = new TreeMap<>();
    private final Map<Host, Long> movedAt = new HashMap<>();
    private final Map<Pair, Route> ways = new HashMap<>();

    /// Out of a thousand messages.
    private int lost;

    private int doubled;
    private int overtaking;
    private int parted;

    /// Of those with more than one entry; as sizes go, for all of the run.
    private final int alwaysParted;

    private int snapshots;

    Network(EventQueue eventQueue, Trace trace, Random random, Tap tap) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.tap = tap;
        this.alwaysParted = random.nextInt(3) * 300;
        this.parted = alwaysParted;
    }

    void add(Host host) {
        byUrl.put(Host.peerUrl(host.name), host);
    }

    /// From now on a host is reached at these addresses.
    void move(Host host, List<String> urls) {
        urls.forEach(url -> byUrl.put(url, host));
        movedAt.put(host, eventQueue.now());
        eventQueue.in(MOVING, () -> {
            boolean again = eventQueue.now() - movedAt.getOrDefault(host, 0L) < MOVING;
            if (!again) {
                byUrl.entrySet().removeIf(one -> one.getValue() == host && !urls.contains(one.getKey()));
            }
        });
    }

    @Nullable
    Host at(String url) {
        return byUrl.get(url);
    }

    /// Snapshots that arrived complete.
    int snapshots() {
        return snapshots;
    }

    // ---- what befalls it ----

    void cut(Host from, Host to) {
        way(from, to).cut = true;
    }

    /// A leader's entries of its own term get lost for a while, while older ones arrive.
    void stutter(Host leader, long nanos) {
        stutters.put(leader, eventQueue.now() + nanos);
    }

    void mend(Host from, Host to) {
        mend(way(from, to));
    }

    private void mend(Route route) {
        if (route.cut) {
            route.cut = false;
            route.openSince = eventQueue.now();
        }
    }

    void slowDown(Host from, Host to, long nanos) {
        way(from, to).extraNanos = nanos;
    }

    void disturb(int lostPerThousand, int doubledPerThousand, int overtakingPerThousand, int partedPerThousand) {
        lost = lostPerThousand;
        doubled = doubledPerThousand;
        overtaking = overtakingPerThousand;
        parted = partedPerThousand;
    }

    void heal() {
        disturb(0, 0, 0, alwaysParted);
        for (var route : ways.values()) {
            mend(route);
            route.extraNanos = 0;
        }
        stutters.clear();
    }

    /// Whoever runs looks for the others where they are members, however it has heard of them: by its own log, or
    /// by the database of another one, which takes the place of that.
    void checkAddresses(Host host) {
        var known = Objects.requireNonNull(outgoings.get(host)).known;
        var wanted = addresses(host.engine().membership());
        ReferenceLog.check(
                known.equals(wanted),
                () -> host + " looks for the others at " + known + ", and knows that they are at " + wanted);
    }

    private static Map<Long, String> addresses(Membership members) {
        var urls = new TreeMap<Long, String>();
        members.members()
                .forEach(member -> urls.put(member.id(), member.peerUrls().getFirst()));
        return urls;
    }

    /// Whether a question and its answer come through just now.
    boolean connects(Host one, Host other) {
        return other.isUp() && !other.isPaused() && !way(one, other).cut && !way(other, one).cut;
    }

    private Route way(Host from, Host to) {
        return ways.computeIfAbsent(new Pair(from, to), _ -> new Route());
    }

    long delay(Host from, Host to) {
        long nanos = (100 + random.nextInt(1_500)) * EventQueue.MICROSECOND;
        return nanos + way(from, to).extraNanos;
    }

    // ---- messages ----

    /// A member's way to the others, which knows nobody but those it was told of.
    RaftTransport from(Host sender) {
        var outgoing = new Outgoing(sender, sender.life());
        outgoings.put(sender, outgoing);
        return outgoing;
    }

    private final class Outgoing implements RaftTransport {
        private final Host sender;
        private final int life;
        private final Map<Long, Host> remotes = new TreeMap<>();

        /// Where the members are reached, as far as the sender was told; looked up for each message.
        private Map<Long, String> known = new TreeMap<>();

        Outgoing(Host sender, int life) {
            this.sender = sender;
            this.life = life;
        }

        @Override
        public void send(List<Message> messages) {
            for (var message : messages) {
                for (var echo : tap.echo(message)) {
                    sender.soon(life, 0, () -> sender.engine().receive(echo));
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
            } else if (whole.entries().size() > 1 && random.nextInt(1000) < parted) {
                part(whole);
            } else {
                send(whole);
            }
        }

        /// A leader may send its entries in pieces of any size; one with bigger entries would. The second
        /// piece may get lost alone.
        private void part(Message.Append whole) {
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
            if (isUsual(message)) {
                trace.addUnseen(sender.name, "->", name, MessageFormatter.of(message));
            } else {
                trace.add(sender.name, "->", name, MessageFormatter.of(message));
            }
            if (to == null) {
                return;
            }
            var route = way(sender, to);
            if (route.cut || random.nextInt(1000) < lost) {
                if (random.nextInt(3) == 0) {
                    unreachable(message.to(), random.nextInt(300));
                }
                return;
            }
            long arrival = eventQueue.now() + delay(sender, to);
            if (random.nextInt(1000) < overtaking) {
                arrival += random.nextInt(400) * EventQueue.MILLISECOND;
            } else {
                arrival = Math.max(arrival, route.lastArrival);
                route.lastArrival = arrival;
            }
            int target = to.life();
            var bytes = MessageCodec.encode(message);
            eventQueue.at(arrival, () -> arrive(to, target, decoded(bytes)));
            // A proposal that comes twice is two requests: raft relies on its transport never to repeat one.
            if (random.nextInt(1000) < doubled && !(message instanceof Message.Propose)) {
                long again = arrival + random.nextInt(400) * EventQueue.MILLISECOND;
                eventQueue.at(again, () -> arrive(to, to.life(), decoded(bytes)));
            }
        }

        private static boolean isUsual(Message message) {
            return (message instanceof Message.Heartbeat beat && beat.context().length == 0)
                    || (message instanceof Message.HeartbeatReply reply && reply.context().length == 0);
        }

        private void arrive(Host to, int target, Message message) {
            if (way(sender, to).cut) {
                return; // it was still on its way
            }
            if (!to.isUp() || to.life() != target) {
                unreachable(message.to(), 0);
                return;
            }
            to.soon(target, 0, () -> {
                var inbound = to.engine();
                if (inbound.membership().isRemoved(message.from())) {
                    tellRemoved();
                    return;
                }
                // Whoever connects says where it is reached, so that a member that has no log yet can answer.
                Objects.requireNonNull(outgoings.get(to)).remotes.putIfAbsent(message.from(), sender);
                if (inbound.receive(message)) {
                    tap.arriving(message);
                } else {
                    trace.add(to.name, "does not take", MessageFormatter.of(message));
                }
            });
        }

        private void unreachable(long member, int delayMillis) {
            report(delayMillis * EventQueue.MILLISECOND, receiver -> receiver.unreachable(member));
        }

        private void tellRemoved() {
            report(EventQueue.MILLISECOND, RaftReceiver::removed);
        }

        private void report(long delayNanos, java.util.function.Consumer<RaftReceiver> report) {
            sender.soon(life, delayNanos, () -> report.accept(sender.engine()));
        }

        private @Nullable Host find(long member) {
            var url = known.get(member);
            var host = url == null ? null : byUrl.get(url);
            return host == null || host == sender ? remotes.get(member) : host;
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
            return to == null || !connects(sender, to)
                    ? OptionalLong.empty()
                    : OptionalLong.of(sender.clock.at(way(sender, to).openSince));
        }

        // ---- snapshots ----

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            var to = find(snapshot.message().to());
            trace.add(sender.name, "->", to == null ? "nobody" : to.name, MessageFormatter.of(snapshot.message()));
            if (to == null) {
                new Transfer(this, sender, snapshot).end(false);
                return;
            }
            var transfer = new Transfer(this, to, snapshot);
            sender.soon(life, delay(sender, to), transfer::begin);
        }
    }

    /// Members hear what is on the wire, not what was meant.
    private static Message decoded(byte[] bytes) throws MalformedException {
        if (MessageCodec.decode(bytes) instanceof MessageCodec.Decoded.RaftMessage(var message)) {
            return message;
        }
        throw ReferenceLog.broken("no message of a member: " + HexFormat.of().formatHex(bytes));
    }

    /// One database on its way. Any piece may be the last, and now and then the sender takes what lacks its end for
    /// the whole; the report may say that it was lost when it was not.
    private final class Transfer {
        private final Outgoing way;
        private final Host to;
        private final int target;
        private final OutgoingSnapshot snapshot;
        private final boolean cutOff = random.nextInt(6) == 0;
        private final boolean reportLost = random.nextInt(10) == 0;
        private final boolean lacksEnd = !cutOff && random.nextInt(12) == 0;
        private RaftReceiver.@Nullable SnapshotSink inlet;
        private final List<byte[]> pieces = new ArrayList<>();
        private boolean ended;

        Transfer(Outgoing way, Host to, OutgoingSnapshot snapshot) {
            this.way = way;
            this.to = to;
            this.target = to.life();
            this.snapshot = snapshot;
        }

        void begin() {
            try {
                takePieces();
            } catch (IOException failed) {
                trace.add(way.sender.name, "can't read the snapshot:", String.valueOf(failed.getMessage()));
                end(false);
                return;
            }
            if (!arrives()) {
                end(false);
                return;
            }
            if (cutOff) {
                pieces.subList(random.nextInt(pieces.size()), pieces.size()).clear();
            } else if (lacksEnd) {
                pieces.removeLast();
            }
            next(0);
        }

        private void takePieces() throws IOException {
            try (var source = snapshot.database()) {
                var buffer = ByteBuffer.allocate(PIECE_BYTES);
                while (source.read(buffer) >= 0) {
                    buffer.flip();
                    var piece = new byte[buffer.remaining()];
                    buffer.get(piece);
                    pieces.add(piece);
                    buffer.clear();
                }
            }
        }

        private boolean arrives() {
            return to.isUp() && to.life() == target && !Network.this.way(way.sender, to).cut;
        }

        private void next(int piece) {
            eventQueue.in(delay(way.sender, to), () -> {
                if (to.isUp() && to.isPaused()) {
                    next(piece);
                } else if (!arrives() || !to.now(target, () -> step(piece))) {
                    end(false);
                }
            });
        }

        private void step(int piece) throws MalformedException {
            try {
                if (piece == 0) {
                    inlet = to.engine().receiveSnapshot(onTheWire());
                }
                var open = Objects.requireNonNull(inlet);
                if (piece < pieces.size()) {
                    open.write(ByteBuffer.wrap(pieces.get(piece)));
                    next(piece + 1);
                } else if (cutOff) {
                    end(false);
                } else {
                    tap.completing(to);
                    open.finish();
                    ReferenceLog.check(!lacksEnd, () -> to + " takes a database without its end");
                    snapshots++;
                    trace.add(to.name, "has the snapshot");
                    end(!reportLost);
                }
            } catch (IOException refused) {
                trace.add(to.name, "refuses the snapshot:", String.valueOf(refused.getMessage()));
                end(false);
            }
        }

        private Message.InstallSnapshot onTheWire() throws MalformedException {
            return (Message.InstallSnapshot) decoded(MessageCodec.encode(snapshot.message()));
        }

        private void end(boolean arrived) {
            if (ended) {
                return;
            }
            ended = true;
            close();
            way.report(
                    EventQueue.MILLISECOND,
                    receiver -> receiver.snapshotDelivered(snapshot.message().to(), arrived));
        }

        private void close() {
            try (var _ = snapshot.database();
                    var _ = inlet) {
                // Both may be closed more than once.
            } catch (IOException | SimulatedCrash alreadyOver) {
                trace.add(to.name, "can't close:", String.valueOf(alreadyOver.getMessage()));
            }
        }
    }
}

package dev.cetera.raft;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Members connected by an in-memory network. The test drives all ticks, deliveries, writes and applies. After each
/// step, the [Checker] checks the affected member. Confined to the test's thread.
final class FakeCluster {
    final Checker checker;
    final List<Message> inFlight = new ArrayList<>();
    private final TreeMap<Long, FakeMember> members = new TreeMap<>();

    /// Receives every event, for transcripts.
    @Nullable
    Consumer<String> witness;

    private final Map<Long, String> stances = new HashMap<>();

    /// Whether messages from one member to another are dropped.
    BiPredicate<Long, Long> cut = (from, to) -> false;

    /// Transforms a message in transit, or returns null to drop it.
    @FunctionalInterface
    interface Fate {
        @Nullable
        Message of(Message message);
    }

    Fate fate = message -> message;

    /// Sees each message that a member sends, and carries out deliveries and applies.
    interface Observer {
        default void sent(FakeMember member, Message message) {}

        default void deliver(FakeMember member, Message message) {
            member.raft().step(message);
        }

        default void apply(FakeMember member) {
            member.applyOne();
        }
    }

    Observer observer = new Observer() {};

    FakeCluster() {
        this(Checker.Trust.FULL);
    }

    FakeCluster(Checker.Trust trust) {
        checker = new Checker(this, trust);
    }

    /// Adds a member. An initial member starts with the bootstrap entries, any other with an empty log.
    void add(RaftConfig config, long... founders) {
        List<Entry> log = LongStream.range(0, founders.length)
                .mapToObj(i -> new Entry(
                        1,
                        i + 1,
                        EntryType.CONF_CHANGE,
                        FakeMember.encode(ConfChange.Type.ADD_NODE, founders[(int) i])))
                .toList();
        var hardState = founders.length == 0 ? HardState.NONE : new HardState(1, 0, founders.length);
        members.put(config.id(), new FakeMember(this, config, hardState, log));
    }

    FakeMember member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    Collection<FakeMember> members() {
        return members.values();
    }

    List<FakeMember> up() {
        return members.values().stream().filter(FakeMember::isUp).toList();
    }

    @Nullable
    FakeMember leader() {
        FakeMember newest = null;
        for (var member : up()) {
            var status = member.raft().status();
            if (status.role() == Role.LEADER
                    && (newest == null || newest.raft().status().term() < status.term())) {
                newest = member;
            }
        }
        return newest;
    }

    void send(Message message) {
        checker.sent(message);
        inFlight.add(message);
        tell(() -> Transcript.describe(message));
    }

    void tell(Supplier<String> what) {
        if (witness != null) {
            witness.accept(what.get());
        }
    }

    void touched(FakeMember member) {
        checker.check(member);
        if (witness != null && member.isUp()) {
            String stance = Transcript.stance(member.raft().status());
            if (!stance.equals(stances.put(member.id, stance))) {
                witness.accept(stance);
            }
        }
    }

    /// Removes a message from the network, and delivers it unless it is dropped.
    void deliver(int position) {
        var message = inFlight.remove(position);
        var to = members.get(message.to());
        var arrived = cut.test(message.from(), message.to()) ? null : fate.of(message);
        boolean arrives = arrived != null && to != null && to.isUp();
        if (arrived != null && to != null && to.isUp()) {
            observer.deliver(to, arrived);
            touched(to);
        }
        reportSnapshot(message, arrives);
    }

    void lose(int position) {
        reportSnapshot(inFlight.remove(position), false);
    }

    private void reportSnapshot(Message message, boolean arrived) {
        var from = members.get(message.from());
        if (message instanceof Message.InstallSnapshot && from != null && from.isUp()) {
            if (arrived) {
                from.raft().snapshotSent(message.to());
            } else {
                from.raft().snapshotFailed(message.to());
            }
        }
    }

    /// Completes all pending writes, deliveries and applies, without ticks.
    void settle() {
        boolean busy = true;
        while (busy) {
            busy = false;
            for (var member : up()) {
                member.work();
                while (!member.outstanding.isEmpty()) {
                    member.persistOne();
                    member.work();
                }
                while (member.hasWork()) {
                    observer.apply(member);
                    member.work();
                }
                busy |= member.scan() || !member.fetches.isEmpty();
                while (!member.fetches.isEmpty()) {
                    member.fetchOne();
                }
                busy |= !member.outstanding.isEmpty();
            }
            for (int waiting = inFlight.size(); waiting > 0; waiting--) {
                deliver(0);
                busy = true;
            }
        }
    }
}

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
/// step, the [InvariantChecker] checks the affected member. Confined to the test's thread.
final class FakeCluster {
    final InvariantChecker checker;
    final List<Message> inFlight = new ArrayList<>();
    private final TreeMap<Long, FakeMember> members = new TreeMap<>();

    /// Receives every event, for transcripts.
    @Nullable
    Consumer<String> tracer;

    private final Map<Long, String> lastStatusLines = new HashMap<>();

    /// Whether messages from one member to another are dropped.
    BiPredicate<Long, Long> isPartitioned = (from, to) -> false;

    /// Transforms a message in transit, or returns null to drop it.
    @FunctionalInterface
    interface MessageFilter {
        @Nullable
        Message apply(Message message);
    }

    MessageFilter messageFilter = message -> message;

    /// Sees each message that a member sends, and carries out deliveries and applies.
    interface Observer {
        default void onSent(FakeMember member, Message message) {}

        default void deliver(FakeMember member, Message message) {
            member.raft().step(message);
        }

        default void apply(FakeMember member) {
            member.applyOne();
        }
    }

    Observer observer = new Observer() {};

    FakeCluster() {
        this(InvariantChecker.Trust.FULL);
    }

    FakeCluster(InvariantChecker.Trust trust) {
        checker = new InvariantChecker(this, trust);
    }

    /// Adds a member. An initial member starts with the bootstrap entries, any other with an empty log.
    void add(RaftConfig config, long... initialMembers) {
        List<Entry> log = LongStream.range(0, initialMembers.length)
                .mapToObj(i -> new Entry(
                        1,
                        i + 1,
                        EntryType.CONF_CHANGE,
                        FakeMember.encode(ConfChange.Type.ADD_NODE, initialMembers[(int) i])))
                .toList();
        var hardState = initialMembers.length == 0 ? HardState.NONE : new HardState(1, 0, initialMembers.length);
        members.put(config.id(), new FakeMember(this, config, hardState, log));
    }

    FakeMember member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    Collection<FakeMember> members() {
        return members.values();
    }

    List<FakeMember> runningMembers() {
        return members.values().stream().filter(FakeMember::isUp).toList();
    }

    @Nullable
    FakeMember leader() {
        FakeMember newest = null;
        for (var member : runningMembers()) {
            var status = member.raft().status();
            if (status.role() == Role.LEADER
                    && (newest == null || newest.raft().status().term() < status.term())) {
                newest = member;
            }
        }
        return newest;
    }

    void send(Message message) {
        checker.onSent(message);
        inFlight.add(message);
        trace(() -> Transcript.describe(message));
    }

    void trace(Supplier<String> event) {
        if (tracer != null) {
            tracer.accept(event.get());
        }
    }

    void checkAndTrace(FakeMember member) {
        checker.check(member);
        if (tracer != null && member.isUp()) {
            String statusLine = Transcript.describeStatus(member.raft().status());
            if (!statusLine.equals(lastStatusLines.put(member.id, statusLine))) {
                tracer.accept(statusLine);
            }
        }
    }

    /// Removes a message from the network, and delivers it unless it is dropped.
    void deliver(int position) {
        var message = inFlight.remove(position);
        var to = members.get(message.to());
        var filtered = isPartitioned.test(message.from(), message.to()) ? null : messageFilter.apply(message);
        boolean isDelivered = filtered != null && to != null && to.isUp();
        if (filtered != null && to != null && to.isUp()) {
            observer.deliver(to, filtered);
            checkAndTrace(to);
        }
        reportSnapshot(message, isDelivered);
    }

    void drop(int position) {
        reportSnapshot(inFlight.remove(position), false);
    }

    private void reportSnapshot(Message message, boolean isDelivered) {
        var from = members.get(message.from());
        if (message instanceof Message.InstallSnapshot && from != null && from.isUp()) {
            if (isDelivered) {
                from.raft().reportSnapshotSent(message.to());
            } else {
                from.raft().reportSnapshotFailed(message.to());
            }
        }
    }

    /// Completes all pending writes, deliveries and applies, without ticks.
    void settle() {
        boolean busy = true;
        while (busy) {
            busy = false;
            for (var member : runningMembers()) {
                member.processReady();
                while (!member.pendingWrites.isEmpty()) {
                    member.persistOne();
                    member.processReady();
                }
                while (member.hasPendingApply()) {
                    observer.apply(member);
                    member.processReady();
                }
                busy |= member.supplyOlderEntries() || !member.fetches.isEmpty();
                while (!member.fetches.isEmpty()) {
                    member.fetchOne();
                }
                busy |= !member.pendingWrites.isEmpty();
            }
            for (int remaining = inFlight.size(); remaining > 0; remaining--) {
                deliver(0);
                busy = true;
            }
        }
    }
}

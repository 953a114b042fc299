package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One member: a [Raft], a disk that persists writes in order until a crash, and a state machine that is a digest of
/// the applied entries. Confined to the test's thread.
final class FakeMember {
    /// A deliberate violation of the caller's contract with [Raft].
    enum InjectedBug {
        NONE,
        /// Reports writes as durable as soon as they are issued.
        REPORT_BEFORE_DURABLE,
        /// Sends the messages that depend on a write before it is durable.
        SEND_BEFORE_DURABLE
    }

    /// A task for the state machine. Tasks run in order.
    private sealed interface ApplyTask {
        record Apply(Entry entry) implements ApplyTask {}

        record Restore(Snapshot snapshot) implements ApplyTask {}
    }

    final long id;
    final FakeCluster cluster;
    InjectedBug injectedBug = InjectedBug.NONE;
    private RaftConfig config;
    private @Nullable Raft raft;

    // Disk
    HardState hardState;
    Snapshot snapshot = new Snapshot(SnapshotMeta.NONE, ByteBuffer.allocate(8).array());
    final List<Entry> entries = new ArrayList<>();
    final ArrayDeque<Ready.Write> pendingWrites = new ArrayDeque<>();

    /// The entries before `entries`, which a local snapshot covers.
    private final List<Entry> history = new ArrayList<>();

    /// The fetches that wait for the disk.
    final ArrayDeque<Fetch> fetches = new ArrayDeque<>();

    /// Whether a start leaves committed entries on disk, and finds the history on demand.
    boolean evicts;

    private @Nullable LogOutline olderEntries;

    // State machine
    private final ArrayDeque<ApplyTask> applyQueue = new ArrayDeque<>();
    long applied;
    long digest;

    /// The last entry that was applied removed this member.
    boolean removed;

    FakeMember(FakeCluster cluster, RaftConfig config, HardState hardState, List<Entry> log) {
        this.cluster = cluster;
        this.config = config;
        this.id = config.id();
        this.hardState = hardState;
        entries.addAll(log);
        start(0, config.seed());
    }

    boolean isUp() {
        return raft != null;
    }

    Raft raft() {
        return Objects.requireNonNull(raft);
    }

    RaftConfig config() {
        return config;
    }

    // Lifecycle

    /// Loses all volatile state. The first `keptWrites` outstanding writes reach the disk, and so do the first
    /// `tornEntries` entries of the next one, without its hard state.
    void crash(int keptWrites, int tornEntries) {
        for (int i = 0; i < keptWrites && !pendingWrites.isEmpty(); i++) {
            persist(pendingWrites.removeFirst());
        }
        var tornWrite = pendingWrites.peekFirst();
        if (tornWrite != null && tornWrite.snapshot() == null) {
            tornWrite.entries().stream().limit(tornEntries).forEach(this::persist);
        }
        pendingWrites.clear();
        fetches.clear();
        applyQueue.clear();
        raft = null;
    }

    enum StateAfterCrash {
        KEPT,
        LOST
    }

    void restart(StateAfterCrash state, long seed) {
        // State that is older than the snapshot cannot be used, because the log starts after the snapshot.
        if (state == StateAfterCrash.LOST || applied < snapshot.meta().index()) {
            removed &= applied == snapshot.meta().index(); // otherwise it learns of its removal again
            applied = snapshot.meta().index();
            digest = ByteBuffer.wrap(snapshot.data()).getLong();
        }
        start(applied, seed);
    }

    private void start(long appliedIndex, long seed) {
        config = new RaftConfig(
                id,
                config.electionTicks(),
                config.heartbeatTicks(),
                config.preVote(),
                config.checkQuorum(),
                config.maxMessageBytes(),
                config.maxInflightMessages(),
                config.maxUncommittedBytes(),
                seed);
        long base = snapshot.meta().index();
        var log = entries.stream().filter(entry -> entry.index() > base).toList();
        var evicted = new LogOutline(base, snapshot.meta().term());
        log.stream()
                .filter(entry -> evicts && entry.index() <= hardState.commit())
                .forEach(evicted::append);
        var loaded = log.subList((int) (evicted.lastIndex() - base), log.size());
        raft = new Raft(config, new RecoveredState(hardState, snapshot.meta(), evicted, loaded, appliedIndex));
        olderEntries = null;
        if (evicts && !history.isEmpty()) {
            olderEntries = new LogOutline(
                    history.getFirst().index(), history.getFirst().term());
            history.stream().skip(1).forEach(olderEntries::append);
            raft.expectOlderEntries();
        }
        log.stream()
                .filter(entry -> entry.index() <= appliedIndex && entry.type() != EntryType.NORMAL)
                .forEach(this::applyIfConfChange);
        cluster.checkAndTrace(this);
    }

    // Processing raft's output

    void processReady() {
        while (raft != null && raft.hasReady()) {
            var ready = raft.ready();
            ready.messages().forEach(this::send);
            var write = ready.write();
            if (write != null) {
                cluster.checker.onWrite(this, write);
                cluster.trace(() -> Transcript.describe(id, write));
                pendingWrites.add(write);
                if (injectedBug == InjectedBug.SEND_BEFORE_DURABLE) {
                    write.messagesAfterWrite().forEach(this::send);
                }
                if (injectedBug == InjectedBug.REPORT_BEFORE_DURABLE) {
                    raft.onPersisted(write.token());
                }
            }
            ready.committedEntries().forEach(entry -> applyQueue.add(new ApplyTask.Apply(entry)));
            fetches.addAll(ready.fetches());
            for (var read : ready.readStates()) {
                cluster.trace(() -> id + " answers read " + read.requestId() + ": index " + read.index());
                cluster.checker.onReadState(this, read);
            }
        }
    }

    /// Completes the oldest fetch, with entries from the disk.
    void fetchOne() {
        var fetch = fetches.removeFirst();
        var fetchedEntries = Stream.concat(history.stream(), entries.stream())
                .filter(entry -> entry.index() >= fetch.from() && entry.index() <= fetch.to())
                .limit(1 + fetch.maxBytes() / 50)
                .toList();
        if (fetchedEntries.isEmpty() || fetchedEntries.getFirst().index() != fetch.from()) {
            assertThat(raft().onFetchFailed(fetch))
                    .as("%s is obsolete or for a peer", fetch)
                    .isTrue();
        } else {
            assertThat(raft().onFetched(fetch, fetchedEntries))
                    .as("%s matches the log", fetch)
                    .isTrue();
        }
        cluster.checkAndTrace(this);
    }

    /// Supplies the history if raft waits for it, and returns whether it did.
    boolean supplyOlderEntries() {
        boolean needed = raft().needsOlderEntries();
        if (needed) {
            raft().addOlderEntries(olderEntries);
        }
        return needed;
    }

    private void send(Message message) {
        cluster.observer.onSent(this, message);
        if (message instanceof Message.InstallSnapshot install) {
            var meta = new SnapshotMeta(applied, raft().termAt(applied), raft().confState());
            cluster.send(
                    new Message.InstallSnapshot(install.to(), id, install.term(), new Snapshot(meta, encode(digest))));
        } else {
            cluster.send(message);
        }
    }

    /// Makes the oldest outstanding write durable, and sends its messages.
    void persistOne() {
        var write = pendingWrites.removeFirst();
        persist(write);
        if (injectedBug != InjectedBug.SEND_BEFORE_DURABLE) {
            write.messagesAfterWrite().forEach(this::send);
        }
        if (write.snapshot() != null) {
            applyQueue.add(new ApplyTask.Restore(write.snapshot()));
        }
        raft().onPersisted(write.token());
        cluster.checkAndTrace(this);
    }

    void persistAll() {
        while (!pendingWrites.isEmpty()) {
            persistOne();
        }
    }

    private void persist(Ready.Write write) {
        if (write.snapshot() != null) {
            snapshot = write.snapshot();
            entries.clear();
            history.clear();
        }
        write.entries().forEach(this::persist);
        hardState = write.hardState();
    }

    private void persist(Entry entry) {
        while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) {
            entries.removeLast();
        }
        entries.add(entry);
    }

    /// Whether the disk has this entry, or a snapshot that includes it.
    boolean hasDurable(long index, long term) {
        if (index <= snapshot.meta().index()) {
            return true;
        }
        return entries.stream().anyMatch(entry -> entry.index() == index && entry.term() == term);
    }

    boolean hasPendingApply() {
        return !applyQueue.isEmpty();
    }

    boolean hasPendingConfChange() {
        return applyQueue.stream()
                .anyMatch(task -> task instanceof ApplyTask.Apply(var entry) && entry.type() != EntryType.NORMAL);
    }

    void applyOne() {
        switch (applyQueue.removeFirst()) {
            case ApplyTask.Apply(var entry) -> {
                if (entry.index() != applied + 1) {
                    throw new AssertionError("member " + id + " applies " + entry + " after " + applied);
                }
                cluster.trace(() -> id + " applies " + Transcript.describe(entry));
                digest = digest * 31 + Arrays.hashCode(entry.data()) + entry.term();
                applied = entry.index();
                boolean wasMember = isMember();
                applyIfConfChange(entry);
                removed = wasMember && !isMember();
                cluster.checker.onApplied(this, entry);
            }
            case ApplyTask.Restore(var restoredSnapshot) -> {
                cluster.trace(() ->
                        id + " restores the state at " + restoredSnapshot.meta().index());
                applied = restoredSnapshot.meta().index();
                digest = ByteBuffer.wrap(restoredSnapshot.data()).getLong();
                cluster.checker.onSnapshotRestored(this);
            }
        }
        raft().appliedTo(applied);
        cluster.checkAndTrace(this);
    }

    private void applyIfConfChange(Entry entry) {
        switch (entry.type()) {
            case NORMAL -> {}
            case CONF_CHANGE -> raft().applyConfChange(decode(entry.data()));
            case CONF_CHANGE_V2 -> raft().applyConfChange(decodeV2(entry.data()));
        }
    }

    private boolean isMember() {
        var conf = raft().confState();
        return conf.voters().contains(id)
                || conf.votersOutgoing().contains(id)
                || conf.learners().contains(id);
    }

    /// Takes a snapshot and compacts the log, except for `keepEntries` entries.
    void compact(long keepEntries) {
        boolean installing = applied < raft().firstIndex() - 1;
        if (applied > snapshot.meta().index() && applyQueue.isEmpty() && pendingWrites.isEmpty() && !installing) {
            var meta = new SnapshotMeta(applied, raft().termAt(applied), raft().confState());
            snapshot = new Snapshot(meta, encode(digest));
            entries.stream().filter(entry -> entry.index() <= applied).forEach(history::add);
            entries.removeIf(entry -> entry.index() <= applied);
            if (evicts && keepEntries > 0) {
                raft().evictBehind(applied, keepEntries - 1, Long.MAX_VALUE);
            } else {
                raft().compact(Math.max(0, applied - keepEntries));
            }
        }
    }

    static byte[] encode(long digest) {
        return ByteBuffer.allocate(Long.BYTES).putLong(digest).array();
    }

    // Configuration changes as text: +4 adds a voter, ?4 adds a learner, -4 removes a member

    static byte[] encode(ConfChange.Type type, long nodeId) {
        String sign = switch (type) {
            case ADD_NODE -> "+";
            case ADD_LEARNER -> "?";
            case REMOVE_NODE -> "-";
            case UPDATE_NODE -> "=";
        };
        return (sign + nodeId).getBytes(StandardCharsets.UTF_8);
    }

    static ConfChange decode(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        var type = switch (text.charAt(0)) {
            case '+' -> ConfChange.Type.ADD_NODE;
            case '?' -> ConfChange.Type.ADD_LEARNER;
            case '-' -> ConfChange.Type.REMOVE_NODE;
            default -> ConfChange.Type.UPDATE_NODE;
        };
        return new ConfChange(0, type, Long.parseLong(text.substring(1)), new byte[0]);
    }

    /// Parses comma-separated changes, such as `+4,-1`. The prefix `!` selects an explicit joint configuration, `~` an
    /// implicit one, and no prefix the automatic transition. Empty text leaves a joint configuration.
    static ConfChangeV2 decodeV2(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (text.isEmpty()) {
            return ConfChangeV2.LEAVE_JOINT;
        }
        var transition = switch (text.charAt(0)) {
            case '!' -> ConfChangeV2.Transition.JOINT_EXPLICIT;
            case '~' -> ConfChangeV2.Transition.JOINT_IMPLICIT;
            default -> ConfChangeV2.Transition.AUTO;
        };
        String list = transition == ConfChangeV2.Transition.AUTO ? text : text.substring(1);
        var singles = new ArrayList<ConfChangeV2.Single>();
        for (String part : list.split(",", -1)) {
            var change = decode(part.getBytes(StandardCharsets.UTF_8));
            singles.add(new ConfChangeV2.Single(change.type(), change.nodeId()));
        }
        return new ConfChangeV2(transition, singles, Entry.NO_DATA);
    }

    ProposalResult proposeV2(String text) {
        byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
        return raft().proposeConfChange(decodeV2(encoded), encoded);
    }

    ProposalResult propose(ConfChange.Type type, long nodeId) {
        byte[] encoded = encode(type, nodeId);
        return raft().proposeConfChange(decode(encoded), encoded);
    }

    int tornEntries(RandomGenerator random) {
        return pendingWrites.isEmpty() ? 0 : random.nextInt(3);
    }
}

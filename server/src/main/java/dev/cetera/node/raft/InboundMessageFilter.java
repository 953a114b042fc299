package dev.cetera.node.raft;

import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.loop.Deduplicator;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Message;
import dev.cetera.wal.Wal;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Admits peer messages that are addressed to this member, come from a member that was not removed, and fit into the
/// queue. Proposals have their own budget, so that other members' clients cannot crowd out heartbeats.
///
/// Thread-safe: uses atomics and a set with its own lock.
public final class InboundMessageFilter {
    /// As many as etcd takes of each kind.
    static final int MAX_PROPOSALS = 4_096;

    static final int MAX_OTHERS = 4_096;

    /// Counted for every entry beside its data.
    private static final int ENTRY_BYTES = 64;

    /// Whose refusal is remembered, to be told once; an id comes from the message and could be anything.
    private static final int MAX_TOLD = 128;

    private static final Log LOG = Log.of("rafthttp");

    private final long memberId;
    private final Supplier<Membership> members;
    private final long mostOtherBytes;
    private final long mostUnwritten;
    private final long mostUnapplied;
    private final BooleanSupplier backendIsBehind;
    private final AtomicInteger proposals = new AtomicInteger();
    private final AtomicInteger others = new AtomicInteger();
    private final AtomicLong proposalBytes = new AtomicLong();
    private final AtomicLong otherBytes = new AtomicLong();

    /// Bytes of entries that were handed to the disk and are not on it.
    private final AtomicLong unwritten = new AtomicLong();

    /// Bytes of committed entries that were handed out and are not applied.
    private final AtomicLong unapplied = new AtomicLong();

    private final AtomicLong refused = new AtomicLong();
    private final Deduplicator told = new Deduplicator(MAX_TOLD);

    /// @param mostOtherBytes  see [NodeLimits#arrivingBytes]
    /// @param mostUnwritten   see [dev.cetera.node.spi.LogLimits#unwrittenBytes]
    /// @param mostUnapplied   bytes of committed entries, beyond which no more are taken from the leader
    /// @param backendIsBehind whether more waits for the backend file than
    ///     [dev.cetera.node.spi.LogLimits#pendingBytes]
    public InboundMessageFilter(
            long memberId,
            Supplier<Membership> members,
            long mostOtherBytes,
            long mostUnwritten,
            long mostUnapplied,
            BooleanSupplier backendIsBehind) {
        this.memberId = memberId;
        this.members = members;
        this.mostOtherBytes = mostOtherBytes;
        this.mostUnwritten = mostUnwritten;
        this.mostUnapplied = mostUnapplied;
        this.backendIsBehind = backendIsBehind;
    }

    /// True when the message may go to the raft loop, which must [#release] it when it is done with it.
    public boolean admit(Message message) {
        var complaint = complaint(message);
        if (complaint != null) {
            refused(complaint, complaint);
            return false;
        }
        boolean brings =
                message instanceof Message.Append append && !append.entries().isEmpty();
        if (brings && unwritten.get() > mostUnwritten) {
            return false;
        }
        if (brings && unapplied.get() > mostUnapplied && !beginsTerm(message)) {
            return false;
        }
        boolean proposes = message instanceof Message.Propose;
        if ((brings || proposes) && !beginsTerm(message) && backendIsBehind.getAsBoolean()) {
            return false;
        }
        var count = counter(message);
        int most = proposes ? MAX_PROPOSALS : MAX_OTHERS;
        var bytes = byteCounter(message);
        // A leader that sends faster than its messages are worked off sends again, and nobody proposes again.
        long mostBytes = proposes ? NodeLimits.MAX_INBOUND_BYTES : mostOtherBytes;
        long size = bytes(message);
        if (count.incrementAndGet() > most) {
            count.decrementAndGet();
            return false;
        }
        if (bytes.addAndGet(size) > mostBytes && bytes.get() != size) {
            bytes.addAndGet(-size);
            count.decrementAndGet();
            return false;
        }
        return true;
    }

    /// Without the first entry of its term a new leader could commit nothing, and so nobody could read.
    private static boolean beginsTerm(Message message) {
        return message instanceof Message.Append append
                && append.entries().getLast().term() != append.prevTerm();
    }

    public void release(Message message) {
        byteCounter(message).addAndGet(-bytes(message));
        counter(message).decrementAndGet();
    }

    /// These entries are handed to the disk.
    void writing(List<Entry> entries) {
        unwritten.addAndGet(bytes(entries));
    }

    /// They are on it.
    void written(List<Entry> entries) {
        unwritten.addAndGet(-bytes(entries));
    }

    /// These entries are committed, and handed out to be applied.
    void applying(List<Entry> entries) {
        unapplied.addAndGet(bytes(entries));
    }

    /// They are applied.
    void applied(List<Entry> entries) {
        unapplied.addAndGet(-bytes(entries));
    }

    /// A message made no sense here: it is counted, and told once.
    ///
    /// @param kind what is told of only once
    void refused(String kind, String complaint) {
        refused.incrementAndGet();
        if (told.first(kind)) {
            LOG.warning(complaint);
        }
    }

    /// Messages that made no sense here, since the start.
    long refused() {
        return refused.get();
    }

    /// Messages that were admitted and not released.
    public int messages() {
        return proposals.get() + others.get();
    }

    public long messageBytes() {
        return proposalBytes.get() + otherBytes.get();
    }

    /// Of entries that are not on the disk yet.
    public long unwrittenBytes() {
        return unwritten.get();
    }

    /// Of committed entries that are not applied yet.
    public long unappliedBytes() {
        return unapplied.get();
    }

    private @Nullable String complaint(Message message) {
        if (message.from() == memberId && !message.isPassedOn()) {
            return "ignored a message from member " + MemberId.text(message.from()) + ", which is this member's own ID";
        }
        if (message.to() != memberId) {
            return "ignored a message for member " + MemberId.text(message.to()) + " from member "
                    + MemberId.text(message.from());
        }
        if (members.get().isRemoved(message.from())) {
            return "reject message from removed member " + MemberId.text(message.from());
        }
        if (message instanceof Message.Propose propose
                && propose.payloads().stream().anyMatch(payload -> payload.data().length > Wal.MAX_ENTRY_BYTES)) {
            return "ignored a request from member " + MemberId.text(message.from()) + " that is too large for the log";
        }
        return null;
    }

    private AtomicInteger counter(Message message) {
        return message instanceof Message.Propose ? proposals : others;
    }

    private AtomicLong byteCounter(Message message) {
        return message instanceof Message.Propose ? proposalBytes : otherBytes;
    }

    private static long bytes(Message message) {
        return switch (message) {
            case Message.Append append -> bytes(append.entries());
            case Message.Propose propose ->
                propose.payloads().stream()
                        .mapToLong(payload -> payload.data().length + ENTRY_BYTES)
                        .sum();
            // Snapshots are bounded by number. A large v2 store would otherwise be refused whenever a heartbeat waits.
            case Message.InstallSnapshot _ -> ENTRY_BYTES;
            default -> ENTRY_BYTES;
        };
    }

    private static long bytes(List<Entry> entries) {
        long sum = 0;
        for (var entry : entries) {
            sum += entry.data().length + ENTRY_BYTES;
        }
        return sum;
    }
}

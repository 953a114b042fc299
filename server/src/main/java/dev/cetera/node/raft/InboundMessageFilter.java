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
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Admits peer messages that are addressed to this member, come from a member that was not removed, and fit into the
/// queue. Proposals have their own budget, so that other members' clients cannot crowd out heartbeats.
///
/// A follower whose disk hangs still responds to heartbeats, and the leader sends more entries for each response.
/// Appends are therefore dropped while too much waits for the WAL, the backend or the applier. A follower that catches
/// up accepts appends although its backend is behind, because an etcd leader soon discards them.
///
/// Thread-safe: uses atomics and a set with its own lock.
public final class InboundMessageFilter {
    /// The queue limit for each kind of message, as in etcd.
    static final int MAX_PROPOSALS = 4_096;

    static final int MAX_OTHER_MESSAGES = 4_096;

    /// The overhead counted for each entry in addition to its data.
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /// The number of rejection reasons remembered, so that each is logged once. Bounded because a reason contains a
    /// member ID from the message, which can be arbitrary.
    private static final int MAX_LOGGED_REASONS = 128;

    private static final Log LOG = Log.of("rafthttp");

    private final long memberId;
    private final Supplier<Membership> members;
    private final long maxOtherBytes;
    private final long maxUnwrittenBytes;
    private final UnappliedBytes applyingBytes;
    private final LongSupplier maxUnappliedBytes;
    private final Predicate<Message.Append> appendMustWait;
    private final AtomicInteger proposals = new AtomicInteger();
    private final AtomicInteger otherMessages = new AtomicInteger();
    private final AtomicLong proposalBytes = new AtomicLong();
    private final AtomicLong otherBytes = new AtomicLong();

    /// The size of the entries that are queued for the WAL but not yet durable.
    private final AtomicLong unwrittenBytes = new AtomicLong();

    private final AtomicLong invalidMessages = new AtomicLong();
    private final Deduplicator loggedReasons = new Deduplicator(MAX_LOGGED_REASONS);

    /// Creates a filter.
    ///
    /// @param maxOtherBytes see [NodeLimits#inboundMessageBytes]
    /// @param maxUnwrittenBytes see [dev.cetera.node.spi.LogLimits#unwrittenBytes]
    /// @param maxUnappliedBytes returns the size of unapplied entries above which appends from the leader are
    ///     dropped
    /// @param appendMustWait returns whether an append must wait for the backend or the key index
    public InboundMessageFilter(
            long memberId,
            Supplier<Membership> members,
            long maxOtherBytes,
            long maxUnwrittenBytes,
            UnappliedBytes applyingBytes,
            LongSupplier maxUnappliedBytes,
            Predicate<Message.Append> appendMustWait) {
        this.memberId = memberId;
        this.members = members;
        this.maxOtherBytes = maxOtherBytes;
        this.maxUnwrittenBytes = maxUnwrittenBytes;
        this.applyingBytes = applyingBytes;
        this.maxUnappliedBytes = maxUnappliedBytes;
        this.appendMustWait = appendMustWait;
    }

    /// Returns true if the message may be passed to the raft loop, which must [#release] it after processing it.
    public boolean admit(Message message) {
        var rejectionReason = rejectionReason(message);
        if (rejectionReason != null) {
            recordInvalid(rejectionReason, rejectionReason);
            return false;
        }
        boolean hasEntries =
                message instanceof Message.Append append && !append.entries().isEmpty();
        if (hasEntries && unwrittenBytes.get() > maxUnwrittenBytes) {
            return false;
        }
        if (hasEntries && applyingBytes.total() > maxUnappliedBytes.getAsLong() && !beginsTerm(message)) {
            return false;
        }
        if (hasEntries && applyingBytes.hasBacklog() && isStepDownProbe(message)) {
            return false;
        }
        if (hasEntries && !beginsTerm(message) && appendMustWait.test((Message.Append) message)) {
            return false;
        }
        boolean isProposal = message instanceof Message.Propose;
        var count = counter(message);
        int maxCount = isProposal ? MAX_PROPOSALS : MAX_OTHER_MESSAGES;
        var bytes = byteCounter(message);
        // Proposals have a separate limit: a leader resends dropped messages, but a dropped proposal is never retried.
        long maxBytes = isProposal ? NodeLimits.MAX_INBOUND_BYTES : maxOtherBytes;
        long size = sizeOf(message);
        if (count.incrementAndGet() > maxCount) {
            count.decrementAndGet();
            return false;
        }
        if (bytes.addAndGet(size) > maxBytes && bytes.get() != size) {
            bytes.addAndGet(-size);
            count.decrementAndGet();
            return false;
        }
        return true;
    }

    /// Returns whether the entries that are not yet durable take half of the space for them.
    public boolean isCongested() {
        return otherBytes.get() + unwrittenBytes.get() > Math.min(maxOtherBytes, maxUnwrittenBytes) / 2;
    }

    /// Returns whether an append carries the first entry of a term. Without that entry a new leader cannot commit,
    /// and linearizable reads block.
    private static boolean beginsTerm(Message message) {
        return message instanceof Message.Append append
                && append.entries().getLast().term() != append.prevTerm();
    }

    /// Returns whether an append carries only the empty entry with which a stalled leader looks for a successor.
    private static boolean isStepDownProbe(Message message) {
        return message instanceof Message.Append append
                && append.entries().size() == 1
                && append.entries().getFirst().data().length == 0
                && !beginsTerm(message);
    }

    public void release(Message message) {
        byteCounter(message).addAndGet(-sizeOf(message));
        counter(message).decrementAndGet();
    }

    /// Records that entries were queued for the WAL.
    void onQueuedForWal(List<Entry> entries) {
        unwrittenBytes.addAndGet(sizeOf(entries));
    }

    /// Records that entries are durable.
    void onDurable(List<Entry> entries) {
        unwrittenBytes.addAndGet(-sizeOf(entries));
    }

    /// Records that committed entries were queued for the applier.
    void onQueuedForApply(List<Entry> entries) {
        applyingBytes.queued.addAndGet(sizeOf(entries));
    }

    /// Records that entries were applied.
    void onApplied(List<Entry> entries) {
        applyingBytes.queued.addAndGet(-sizeOf(entries));
    }

    /// Returns the size of the entries that are queued for the applier.
    long applyingBytes() {
        return applyingBytes.queued.get();
    }

    void setBacklog(long bytes) {
        applyingBytes.backlog = bytes;
    }

    /// Counts an invalid message and logs the first of each kind.
    ///
    /// @param kind the deduplication key
    void recordInvalid(String kind, String rejectionReason) {
        invalidMessages.incrementAndGet();
        if (loggedReasons.isFirstReport(kind)) {
            LOG.warning(rejectionReason);
        }
    }

    /// Returns the number of invalid messages since startup.
    long recordInvalid() {
        return invalidMessages.get();
    }

    /// Returns the number of messages that were admitted and not yet released.
    public int messageCount() {
        return proposals.get() + otherMessages.get();
    }

    public long messageBytes() {
        return proposalBytes.get() + otherBytes.get();
    }

    /// Returns the size of the entries that are not yet durable.
    public long unwrittenBytes() {
        return unwrittenBytes.get();
    }

    private @Nullable String rejectionReason(Message message) {
        if (message.from() == memberId && !message.isForwardable()) {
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
        return message instanceof Message.Propose ? proposals : otherMessages;
    }

    private AtomicLong byteCounter(Message message) {
        return message instanceof Message.Propose ? proposalBytes : otherBytes;
    }

    private static long sizeOf(Message message) {
        return switch (message) {
            case Message.Append append -> sizeOf(append.entries());
            case Message.Propose propose ->
                propose.payloads().stream()
                        .mapToLong(payload -> payload.data().length + ENTRY_OVERHEAD_BYTES)
                        .sum();
            // Snapshots are bounded by number. A large v2 store would otherwise be refused whenever a heartbeat waits.
            case Message.InstallSnapshot _ -> ENTRY_OVERHEAD_BYTES;
            default -> ENTRY_OVERHEAD_BYTES;
        };
    }

    private static long sizeOf(List<Entry> entries) {
        long sum = 0;
        for (var entry : entries) {
            sum += entry.data().length + ENTRY_OVERHEAD_BYTES;
        }
        return sum;
    }
}

package dev.cetera.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Collects outgoing messages and read states for the next [Ready]. Confined to its [Raft].
///
/// Votes and append acknowledgments go through [#whenDurable], because they vouch for persisted state. So do vote
/// requests: otherwise a candidate that crashes could campaign twice in one term, win twice, and append two different
/// entries with the same term and index.
final class Outbox {
    /// The size limit of a message with forwarded proposals, equal to that of an append. A larger proposal is sent
    /// alone.
    private static final long MOST_FORWARDED_BYTES = 1 << 20;

    private final long self;
    private List<Message> atOnce = new ArrayList<>();
    private List<Message> whenDurable = new ArrayList<>();
    private List<ReadState> reads = new ArrayList<>();

    /// The proposals for `leader` that are not in a message yet.
    private final List<Message.Payload> forwarded = new ArrayList<>();

    private long leader;
    private long forwardedBytes;

    /// Creates the outbox of the member `self`.
    Outbox(long self) {
        this.self = self;
    }

    void atOnce(Message message) {
        atOnce.add(message);
    }

    /// Queues a proposal for the leader, batched with adjacent ones. Thousands may have accumulated while there was
    /// no leader, and the transport limits the number of queued messages.
    void forward(long toLeader, Message.Payload proposal) {
        int bytes = proposal.data().length + Log.ENTRY_OVERHEAD;
        if (toLeader != leader || forwardedBytes + bytes > MOST_FORWARDED_BYTES) {
            endForwarded();
        }
        leader = toLeader;
        forwardedBytes += bytes;
        forwarded.add(proposal);
    }

    private void endForwarded() {
        if (!forwarded.isEmpty()) {
            atOnce.add(new Message.Propose(leader, self, forwarded)); // copies the list
            forwarded.clear();
            forwardedBytes = 0;
        }
    }

    void whenDurable(Message message) {
        whenDurable.add(message);
    }

    /// Like [#whenDurable], but replaces the previous acknowledgment if this one supersedes it.
    void acknowledge(Message.AppendAccepted accepted) {
        if (!whenDurable.isEmpty()
                && whenDurable.getLast() instanceof Message.AppendAccepted last
                && last.to() == accepted.to()
                && last.term() == accepted.term()
                && last.index() <= accepted.index()) {
            whenDurable.removeLast();
        }
        whenDurable.add(accepted);
    }

    void answer(ReadState read) {
        reads.add(read);
    }

    boolean isEmpty() {
        return atOnce.isEmpty() && forwarded.isEmpty() && whenDurable.isEmpty() && reads.isEmpty();
    }

    boolean hasWaiting() {
        return !whenDurable.isEmpty();
    }

    /// Releases the messages that wait for durability. To be called only when no write is pending or outstanding.
    void releaseWaiting() {
        atOnce.addAll(whenDurable);
        whenDurable.clear();
    }

    List<Message> takeAtOnce() {
        endForwarded();
        if (atOnce.isEmpty()) {
            return List.of();
        }
        var taken = atOnce;
        atOnce = new ArrayList<>();
        return Collections.unmodifiableList(taken);
    }

    List<Message> takeWhenDurable() {
        if (whenDurable.isEmpty()) {
            return List.of();
        }
        var taken = whenDurable;
        whenDurable = new ArrayList<>();
        return Collections.unmodifiableList(taken);
    }

    List<ReadState> takeReads() {
        if (reads.isEmpty()) {
            return List.of();
        }
        var taken = reads;
        reads = new ArrayList<>();
        return Collections.unmodifiableList(taken);
    }
}

package dev.cetera.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Collects outgoing messages, read states and fetches for the next [Ready]. Confined to its [Raft].
///
/// Votes and append acknowledgments go through [#sendWhenDurable], because they vouch for persisted state. So do vote
/// requests: otherwise a candidate that crashes could campaign twice in one term, win twice, and append two different
/// entries with the same term and index.
final class Outbox {
    /// The size limit of a message with forwarded proposals, equal to that of an append. A larger proposal is sent
    /// alone.
    private static final long MAX_FORWARDED_BYTES = 1 << 20;

    private final long self;
    private List<Message> immediate = new ArrayList<>();
    private List<Message> awaitingWrite = new ArrayList<>();
    private List<ReadState> reads = new ArrayList<>();
    private final List<Fetch> fetches = new ArrayList<>();

    /// The proposals for `leader` that are not in a message yet.
    private final List<Message.Payload> forwarded = new ArrayList<>();

    private long leader;
    private long fence;
    private long forwardedBytes;

    /// Creates the outbox of the member `self`.
    Outbox(long self) {
        this.self = self;
    }

    void send(Message message) {
        immediate.add(message);
    }

    /// Queues a proposal for the leader, batched with adjacent ones. Thousands may have accumulated while there was
    /// no leader, and the transport limits the number of queued messages.
    ///
    /// @param fenceTerm see [Message.Propose]
    void forward(long toLeader, long fenceTerm, Message.Payload proposal) {
        int bytes = proposal.data().length + Log.ENTRY_OVERHEAD;
        if (toLeader != leader || fenceTerm != fence || forwardedBytes + bytes > MAX_FORWARDED_BYTES) {
            flushForwarded();
        }
        leader = toLeader;
        fence = fenceTerm;
        forwardedBytes += bytes;
        forwarded.add(proposal);
    }

    private void flushForwarded() {
        if (!forwarded.isEmpty()) {
            immediate.add(new Message.Propose(leader, self, fence, forwarded)); // copies the list
            forwarded.clear();
            forwardedBytes = 0;
        }
    }

    void sendWhenDurable(Message message) {
        awaitingWrite.add(message);
    }

    /// Like [#sendWhenDurable], but replaces the previous acknowledgment if this one supersedes it.
    void acknowledge(Message.AppendAccepted accepted) {
        if (!awaitingWrite.isEmpty()
                && awaitingWrite.getLast() instanceof Message.AppendAccepted last
                && last.to() == accepted.to()
                && last.term() == accepted.term()
                && last.index() <= accepted.index()) {
            awaitingWrite.removeLast();
        }
        awaitingWrite.add(accepted);
    }

    void addReadState(ReadState read) {
        reads.add(read);
    }

    void addFetch(Fetch fetch) {
        fetches.add(fetch);
    }

    boolean isEmpty() {
        return immediate.isEmpty()
                && forwarded.isEmpty()
                && awaitingWrite.isEmpty()
                && reads.isEmpty()
                && fetches.isEmpty();
    }

    boolean hasMessagesAwaitingWrite() {
        return !awaitingWrite.isEmpty();
    }

    /// Releases the messages that wait for durability. To be called only when no write is pending or outstanding.
    void releaseMessagesAwaitingWrite() {
        immediate.addAll(awaitingWrite);
        awaitingWrite.clear();
    }

    List<Message> takeImmediate() {
        flushForwarded();
        if (immediate.isEmpty()) {
            return List.of();
        }
        var result = immediate;
        immediate = new ArrayList<>();
        return Collections.unmodifiableList(result);
    }

    List<Message> takeAwaitingWrite() {
        if (awaitingWrite.isEmpty()) {
            return List.of();
        }
        var result = awaitingWrite;
        awaitingWrite = new ArrayList<>();
        return Collections.unmodifiableList(result);
    }

    List<Fetch> takeFetches() {
        if (fetches.isEmpty()) {
            return List.of();
        }
        var result = List.copyOf(fetches);
        fetches.clear();
        return result;
    }

    List<ReadState> takeReads() {
        if (reads.isEmpty()) {
            return List.of();
        }
        var result = reads;
        reads = new ArrayList<>();
        return Collections.unmodifiableList(result);
    }
}

package dev.cetera.raft;

import java.util.ArrayList;
import java.util.List;

/// Member 1 of a cluster in which the test plays all other members. Writes and applies complete immediately. Confined
/// to the test thread.
final class IsolatedMember {
    static final ConfState THREE_VOTERS = ConfState.of(List.of(1L, 2L, 3L));
    static final byte[] DATA = {7};

    final Raft raft;
    final List<Entry> applied = new ArrayList<>();
    final List<Snapshot> restoredSnapshots = new ArrayList<>();
    final List<ReadState> reads = new ArrayList<>();
    HardState persistedHardState;

    IsolatedMember(RaftConfig config, RecoveredState recovered) {
        raft = new Raft(config, recovered);
        persistedHardState = recovered.hardState();
    }

    /// A member of three whose log after a snapshot at 1/1 has entries of these terms.
    static IsolatedMember withLog(long... terms) {
        return withConf(THREE_VOTERS, terms);
    }

    static IsolatedMember withConf(ConfState conf, long... terms) {
        return new IsolatedMember(RaftConfig.defaults(1, 1), recovered(conf, 0, 1, terms));
    }

    static RecoveredState recovered(ConfState conf, long vote, long commit, long... terms) {
        var log = new ArrayList<Entry>();
        long term = 1;
        for (long entryTerm : terms) {
            log.add(entry(entryTerm, log.size() + 2));
            term = entryTerm;
        }
        return new RecoveredState(new HardState(term, vote, commit), new SnapshotMeta(1, 1, conf), log, 1);
    }

    static Entry entry(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, DATA);
    }

    static Message.Append append(long from, long term, long prevTerm, long prevIndex, long commit, Entry... entries) {
        return new Message.Append(1, from, term, prevTerm, prevIndex, List.of(entries), commit);
    }

    static Message.Heartbeat heartbeat(long from, long term, long commit) {
        return new Message.Heartbeat(1, from, term, commit, Message.NO_CONTEXT);
    }

    static Message.VoteRequest voteRequest(long from, long term, long lastTerm, long lastIndex) {
        return new Message.VoteRequest(1, from, term, Message.Campaign.ELECTION, lastTerm, lastIndex);
    }

    static Message.VoteReply vote(long from, long term) {
        return new Message.VoteReply(1, from, term, Message.VoteKind.VOTE, true);
    }

    static Message.AppendAccepted accepted(long from, long term, long index) {
        return new Message.AppendAccepted(1, from, term, index);
    }

    /// Delivers a message that must be accepted, and returns the messages sent in response.
    List<Message> receive(Message message) {
        var stepError = raft.step(message);
        if (stepError != null) {
            throw new AssertionError(stepError.text());
        }
        return settle();
    }

    /// Completes all writes and applies, and returns the messages sent.
    List<Message> settle() {
        var sent = new ArrayList<Message>();
        while (raft.hasReady()) {
            var ready = raft.ready();
            sent.addAll(ready.messages());
            var write = ready.write();
            if (write != null) {
                persistedHardState = write.hardState();
                sent.addAll(write.messagesAfterWrite());
                raft.onPersisted(write.token());
                if (write.snapshot() != null) {
                    restoredSnapshots.add(write.snapshot());
                    raft.appliedTo(write.snapshot().meta().index());
                }
            }
            reads.addAll(ready.readStates());
            ready.committedEntries().forEach(this::apply);
        }
        return sent;
    }

    private void apply(Entry entry) {
        switch (entry.type()) {
            case NORMAL -> {}
            case CONF_CHANGE -> raft.applyConfChange(FakeMember.decode(entry.data()));
            case CONF_CHANGE_V2 -> raft.applyConfChange(FakeMember.decodeV2(entry.data()));
        }
        applied.add(entry);
        raft.appliedTo(entry.index());
    }

    List<Message> tickUntilCandidate() {
        for (int tick = 0; tick < 20; tick++) {
            raft.tick();
            if (raft.status().role() == Role.CANDIDATE) {
                return settle();
            }
        }
        throw new AssertionError("no election: " + raft.status());
    }

    /// Makes this member the leader. On return it has sent its first entry to all peers.
    IsolatedMember becomeLeader() {
        raft.campaign();
        settle();
        for (long voter : raft.confState().voters()) {
            if (raft.status().role() == Role.CANDIDATE && voter != 1) {
                receive(vote(voter, term()));
            }
        }
        if (raft.status().role() != Role.LEADER) {
            throw new AssertionError("not elected: " + raft.status());
        }
        return this;
    }

    long term() {
        return raft.status().term();
    }

    long commit() {
        return raft.status().commit();
    }

    Role role() {
        return raft.status().role();
    }

    /// Returns the terms of the entries in the log.
    List<Long> terms() {
        var terms = new ArrayList<Long>();
        for (long index = raft.firstIndex(); index <= raft.lastIndex(); index++) {
            terms.add(raft.termAt(index));
        }
        return terms;
    }

    static <T extends Message> T singleOfType(Class<T> type, List<Message> messages) {
        var matches = messages.stream().filter(type::isInstance).map(type::cast).toList();
        if (matches.size() != 1) {
            throw new AssertionError("one " + type.getSimpleName() + " in " + messages);
        }
        return matches.getFirst();
    }
}

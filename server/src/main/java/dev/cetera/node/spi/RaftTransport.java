package dev.cetera.node.spi;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.raft.Message;
import java.util.List;
import java.util.OptionalLong;

/// Sends raft messages to other members. Raft retransmits lost messages, so a transport drops what it cannot deliver
/// promptly and reports the loss through [RaftReceiver#unreachable].
///
/// Thread-safe. No method blocks.
public interface RaftTransport {
    /// Sends messages. Those for one member stay in order if they share a channel. The list never contains a
    /// [Message.InstallSnapshot]; those go through [#sendSnapshot].
    void send(List<Message> messages);

    /// Sends a database snapshot with its message, and reports the outcome exactly once through
    /// [RaftReceiver#snapshotDelivered]. The transport closes the source.
    void sendSnapshot(OutgoingSnapshot snapshot);

    /// Updates the membership: connects to new members, disconnects from removed ones and follows changed URLs.
    void updateMembers(Membership membership);

    /// Adds members that are not yet in this member's log, so that it can respond to them.
    void addRemotes(List<Member> members);

    /// Returns the members that this member can reach although they are not yet in its log.
    default List<Member> knownRemotes() {
        return List.of();
    }

    /// Returns the peers that have requested a stream of a member before this one has started.
    default List<Member> earlyCallers(long clusterId, long memberId) {
        return List.of();
    }

    /// Returns whether a peer that keeps dialling this member may have yet to become one of the [#earlyCallers].
    /// That ends within seconds.
    default boolean expectsEarlyCallers() {
        return false;
    }

    /// Returns the peer URLs that a member has named in its latest request. They differ from those in this member's
    /// log if it has yet to apply a `member update`.
    default List<String> announcedUrls(long member) {
        return List.of();
    }

    /// Returns the [dev.cetera.loop.TimeSource#nanos] time since which `member` has been continuously reachable, or
    /// empty if it is unreachable.
    OptionalLong activeSince(long member);

    /// Returns whether heartbeats from `member` can arrive. A member may be reachable well before that, because each
    /// direction has its own connections.
    default boolean receivesFrom(long member) {
        return activeSince(member).isPresent();
    }

    /// Returns whether `member` announced the failover extensions when it last connected. Its program may have changed
    /// since, so the transport itself never delivers [such a message][Message#isExtension] to one that lacks them.
    default boolean supportsFailover(long member) {
        return false;
    }

    /// A transport for a member that never has peers.
    RaftTransport NONE = new RaftTransport() {
        @Override
        public void send(List<Message> messages) {
            throw new IllegalStateException("cannot send a message: this member has no peers");
        }

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            throw new IllegalStateException("cannot send a snapshot: this member has no peers");
        }

        @Override
        public void updateMembers(Membership membership) {}

        @Override
        public void addRemotes(List<Member> members) {}

        @Override
        public OptionalLong activeSince(long member) {
            return OptionalLong.empty();
        }
    };
}

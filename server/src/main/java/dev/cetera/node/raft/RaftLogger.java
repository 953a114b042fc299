package dev.cetera.node.raft;

import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.raft.Fetch;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import java.util.stream.Collectors;

/// Logs raft's initial state and each state change, one line per change, with etcd's messages. Immutable.
public final class RaftLogger {
    private static final Log LOG = Log.of("raft");

    private RaftLogger() {}

    static void initialState(Status status, RecoveredState recovered, long lastTerm) {
        var peers = recovered.snapshot().conf().voters();
        LOG.info(MemberId.text(status.id()) + " became follower at term " + status.term());
        LOG.info("newRaft " + MemberId.text(status.id()) + " [peers: ["
                + peers.stream().map(MemberId::text).collect(Collectors.joining(",")) + "], term: " + status.term()
                + ", commit: " + status.commit() + ", applied: " + status.applied() + ", lastindex: "
                + status.lastIndex()
                + ", lastterm: " + lastTerm + "]");
    }

    static void startingElection(Status status) {
        LOG.info(MemberId.text(status.id()) + " is starting a new election at term " + status.term());
    }

    /// Logs a MsgTimeoutNow, with which the leader transfers leadership to this member.
    static void receivedTimeoutNow(Status status, long from) {
        LOG.info(MemberId.text(status.id()) + " [term " + status.term() + "] received MsgTimeoutNow from "
                + MemberId.text(from) + " and starts an election to get leadership.");
    }

    static void stateChanged(Status previous, Status status) {
        var id = MemberId.text(status.id());
        if (status.role() != previous.role() || status.term() != previous.term()) {
            if (previous.role() == Role.LEADER && status.term() == previous.term()) {
                LOG.warning(id + " stepped down to follower since quorum is not active");
            }
            LOG.info(id + " became " + roleName(status.role()) + " at term " + status.term());
        }
        if (status.leader() == previous.leader()) {
            return;
        }
        if (status.leader() == 0) {
            LOG.info("raft.node: " + id + " lost leader " + MemberId.text(previous.leader()) + " at term "
                    + status.term());
        } else if (previous.leader() == 0) {
            LOG.info("raft.node: " + id + " elected leader " + MemberId.text(status.leader()) + " at term "
                    + status.term());
        } else {
            LOG.info("raft.node: " + id + " changed leader from " + MemberId.text(previous.leader()) + " to "
                    + MemberId.text(status.leader()) + " at term " + status.term());
        }
    }

    /// Logs a sole voter's vote for itself.
    static void votedForItself(Status status) {
        var id = MemberId.text(status.id());
        LOG.info(id + " received MsgVoteResp from " + id + " at term " + status.term());
    }

    public static void tickMissed() {
        LOG.warning("A tick missed to fire. Node blocks too long!");
    }

    private static String roleName(Role role) {
        return switch (role) {
            case FOLLOWER -> "follower";
            case PRE_CANDIDATE -> "pre-candidate";
            case CANDIDATE -> "candidate";
            case LEADER -> "leader";
        };
    }

    static void fetchFailed(Fetch fetch, String cause) {
        LOG.warning("failed to read entry " + fetch.from() + " from the WAL (" + cause + "); member "
                + MemberId.text(fetch.peer()) + " gets a snapshot instead");
    }
}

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

    static void initialState(Status now, RecoveredState recovered, long lastTerm) {
        var peers = recovered.snapshot().conf().voters();
        LOG.info(MemberId.text(now.id()) + " became follower at term " + now.term());
        LOG.info("newRaft " + MemberId.text(now.id()) + " [peers: ["
                + peers.stream().map(MemberId::text).collect(Collectors.joining(",")) + "], term: " + now.term()
                + ", commit: " + now.commit() + ", applied: " + now.applied() + ", lastindex: " + now.lastIndex()
                + ", lastterm: " + lastTerm + "]");
    }

    static void startingElection(Status now) {
        LOG.info(MemberId.text(now.id()) + " is starting a new election at term " + now.term());
    }

    /// Logs a MsgTimeoutNow, with which the leader transfers leadership to this member.
    static void receivedTimeoutNow(Status now, long from) {
        LOG.info(MemberId.text(now.id()) + " [term " + now.term() + "] received MsgTimeoutNow from "
                + MemberId.text(from) + " and starts an election to get leadership.");
    }

    static void changed(Status before, Status now) {
        var id = MemberId.text(now.id());
        if (now.role() != before.role() || now.term() != before.term()) {
            if (before.role() == Role.LEADER && now.term() == before.term()) {
                LOG.warning(id + " stepped down to follower since quorum is not active");
            }
            LOG.info(id + " became " + name(now.role()) + " at term " + now.term());
        }
        if (now.leader() == before.leader()) {
            return;
        }
        if (now.leader() == 0) {
            LOG.info("raft.node: " + id + " lost leader " + MemberId.text(before.leader()) + " at term " + now.term());
        } else if (before.leader() == 0) {
            LOG.info("raft.node: " + id + " elected leader " + MemberId.text(now.leader()) + " at term " + now.term());
        } else {
            LOG.info("raft.node: " + id + " changed leader from " + MemberId.text(before.leader()) + " to "
                    + MemberId.text(now.leader()) + " at term " + now.term());
        }
    }

    /// Logs a sole voter's vote for itself.
    static void votedForItself(Status now) {
        var id = MemberId.text(now.id());
        LOG.info(id + " received MsgVoteResp from " + id + " at term " + now.term());
    }

    public static void tickMissed() {
        LOG.warning("A tick missed to fire. Node blocks too long!");
    }

    private static String name(Role role) {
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

package dev.cetera.node.runtime;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.integrity.CorruptionCheck;
import dev.cetera.node.raft.Proposer;
import dev.cetera.raft.Role;
import dev.cetera.version.Feature;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Hashes this member's keys for [CorruptionCheck] and raises the `CORRUPT` alarm on a mismatch.
///
/// Thread-safe: stateless.
public record LocalHasher(MemberState state, Consensus consensus, Proposer proposer, BlockingExecutor executor)
        implements CorruptionCheck.LocalState {
    private static final Log LOG = Log.of("etcdserver");

    /// Creates the check for an engine's keys.
    ///
    /// @param executor the executor that computes hashes
    public static CorruptionCheck corruptionCheck(Engine engine, BlockingExecutor executor) {
        var state = engine.state();
        var localHasher = new LocalHasher(state, engine.consensus(), engine.proposer(), executor);
        return new CorruptionCheck(
                state.memberId(), state::membership, engine.environment().peers(), localHasher, state.config());
    }

    @Override
    public CompletableFuture<KvHash> hash() {
        return CompletableFutures.runOn(executor, () -> state.machine().store().hashKv(0));
    }

    @Override
    public List<KvHash> compactionHashes(long afterRevision) {
        return state.machine().store().compactionHashes().newerThan(afterRevision);
    }

    @Override
    public void linearize(Callback<Long> callback) {
        consensus.linearize(callback);
    }

    @Override
    public boolean isLeader() {
        return state.status().role() == Role.LEADER;
    }

    @Override
    public boolean anyMemberMayHave(Feature feature) {
        return state.anyMemberMayHave(feature);
    }

    @Override
    public void raiseCorrupt(long member) {
        var alarm = AlarmRequest.newBuilder()
                .setMemberID(member)
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT);
        proposer.propose(InternalRaftRequest.newBuilder().setAlarm(alarm), new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {}

            @Override
            public void onError(Refusal refusal) {
                LOG.warning(
                        "failed to raise the CORRUPT alarm for " + MemberId.text(member) + " (" + refusal.text() + ")");
            }
        });
    }
}

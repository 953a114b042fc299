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
import dev.cetera.node.engine.Engine;
import dev.cetera.raft.Role;
import dev.cetera.version.Feature;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Hashes this member's keys for [CorruptionCheck] and raises the `CORRUPT` alarm on a mismatch.
///
/// Thread-safe: stateless.
final class LocalHasher implements CorruptionCheck.LocalState {
    private static final Log LOG = Log.of("etcdserver");

    private final Engine engine;
    private final BlockingExecutor work;

    LocalHasher(Engine engine, BlockingExecutor work) {
        this.engine = engine;
        this.work = work;
    }

    @Override
    public CompletableFuture<KvHash> hash() {
        return CompletableFutures.on(work, () -> engine.machine().store().hashKv(0));
    }

    @Override
    public List<KvHash> compactionHashes(long afterRevision) {
        return engine.machine().store().compactionHashes().after(afterRevision);
    }

    @Override
    public void linearize(Callback<Long> callback) {
        engine.linearize(callback);
    }

    @Override
    public boolean leads() {
        return engine.status().role() == Role.LEADER;
    }

    @Override
    public boolean anyMemberMayHave(Feature feature) {
        return engine.anyMemberMayHave(feature);
    }

    @Override
    public void raiseCorrupt(long member) {
        var alarm = AlarmRequest.newBuilder()
                .setMemberID(member)
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT);
        engine.proposer().propose(InternalRaftRequest.newBuilder().setAlarm(alarm), new Callback<>() {
            @Override
            public void done(Outcome<?> outcome) {}

            @Override
            public void refused(Refusal why) {
                LOG.warning("failed to raise the CORRUPT alarm for " + MemberId.text(member) + " (" + why.text() + ")");
            }
        });
    }
}

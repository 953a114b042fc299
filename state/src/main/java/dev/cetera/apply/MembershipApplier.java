package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.BucketWrite;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.Entry;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Applies log entries that concern the membership and the v2 store that holds it. Confined to the applier.
final class MembershipApplier {
    private final Members members;
    private final V2Store legacy;
    private final Backend backend;
    private final Version release;

    /// @param members loaded from `legacy`
    /// @param release of this program: a cluster that goes beyond it is refused
    MembershipApplier(Members members, V2Store legacy, Backend backend, Version release) {
        this.members = members;
        this.legacy = legacy;
        this.backend = backend;
        this.release = release;
    }

    /// A change of the membership.
    ApplyResult change(Entry entry) throws IOException {
        ConfChange change;
        try {
            change = RaftCodec.decodeConfChange(entry.data());
        } catch (MalformedException damaged) {
            throw new IOException("entry " + entry + " can't be read", damaged);
        }
        var result = apply(() -> members.apply(change));
        if (result instanceof MembershipChange.Refused(var why)) {
            return new ApplyResult.Configuration(new ConfChange(change.id(), change.type(), 0, change.context()), why);
        }
        return new ApplyResult.Configuration(change, null);
    }

    /// Changes in the form of etcd 3.4 and later: all of them or, when one is refused, none.
    ApplyResult changeSeveral(Entry entry) throws IOException {
        try {
            var change = RaftCodec.decodeConfChangeV2(entry.data());
            var made = members.apply(change);
            if (made == null) {
                return new ApplyResult.Reconfiguration(ConfChangeV2.NOTHING);
            }
            made.forEach(single -> single.writes().forEach(this::store));
            return new ApplyResult.Reconfiguration(change);
        } catch (MalformedException | V2FormatException damaged) {
            throw new IOException("entry " + entry + " can't be read", damaged);
        }
    }

    /// A request of the v2 API. Members publish themselves by such ones, and the cluster its version.
    ApplyResult legacy(Request request, long nowUnixNanos) throws IOException {
        var aboutMembers = apply(() -> members.apply(request));
        if (aboutMembers instanceof MembershipChange.VersionSet set) {
            StateMachine.requireServable(set.version(), release);
        }
        if (aboutMembers == null) {
            var _ = legacy.apply(request, nowUnixNanos);
        }
        return new ApplyResult.V2Applied(request.getID());
    }

    @FunctionalInterface
    private interface Step {
        @Nullable
        MembershipChange take() throws V2FormatException;
    }

    private @Nullable MembershipChange apply(Step step) throws IOException {
        MembershipChange change;
        try {
            change = step.take();
        } catch (V2FormatException damaged) {
            throw new IOException("cannot apply the membership change in the log", damaged);
        }
        if (change != null) {
            change.writes().forEach(this::store);
        }
        return change;
    }

    private void store(BucketWrite write) {
        var bucket = switch (write.table()) {
            case MEMBERS -> Bucket.MEMBERS;
            case MEMBERS_REMOVED -> Bucket.MEMBERS_REMOVED;
            case CLUSTER -> Bucket.CLUSTER;
        };
        backend.write(bucket, write.key(), write.value());
    }
}

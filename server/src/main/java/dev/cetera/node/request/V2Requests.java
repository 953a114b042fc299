package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.cluster.Membership;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.V2Backend;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Proposer;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Reader;
import dev.cetera.version.Feature;

/// Implements [V2Backend] for the local member. Thread-safe.
///
/// @param passwordExecutor the executor for bcrypt
record V2Requests(
        MemberState state, Proposer proposer, PasswordHasher passwordHasher, BlockingExecutor passwordExecutor)
        implements V2Backend {
    @Override
    public V2Reader store() {
        return state.machine().v2();
    }

    @Override
    public void propose(Request request, Callback<V2Outcome> callback) {
        var peerReleases = state.peerReleases();
        var _ = peerReleases.refresh().thenRun(() -> {
            if (peerReleases.anyEtcdHas(Feature.CRASHES_AT_V2_REQUESTS)) {
                callback.onError(Refusal.NOT_CAPABLE);
            } else {
                proposer.proposeV2(request, callback);
            }
        });
    }

    @Override
    public long appliedIndex() {
        return state.appliedIndex();
    }

    @Override
    public long leaderId() {
        return state.status().leader();
    }

    @Override
    public Membership membership() {
        return state.membership();
    }

    @Override
    public void hashPassword(String password, Callback<ByteString> callback) {
        passwordExecutor.submit(callback, () -> callback.onSuccess(passwordHasher.hash(password)));
    }

    @Override
    public void checkPassword(ByteString hash, String password, Callback<Boolean> callback) {
        passwordExecutor.submit(callback, () -> callback.onSuccess(passwordHasher.matches(hash, password)));
    }
}

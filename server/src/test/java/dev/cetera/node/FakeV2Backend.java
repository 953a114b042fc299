package dev.cetera.node;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Reader;
import dev.cetera.v2.V2Store;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Applies v2 requests directly to a store, and keeps passwords in clear. Thread-safe.
final class FakeV2Backend implements V2Backend {
    private final V2Store store = new V2Store();
    private final Supplier<List<Member>> members;

    FakeV2Backend(Supplier<List<Member>> members) {
        this.members = members;
    }

    @Override
    public V2Reader store() {
        return store;
    }

    @Override
    public synchronized void propose(Request request, Callback<V2Outcome> callback) {
        callback.onSuccess(store.apply(request, 0));
    }

    @Override
    public long appliedIndex() {
        return store.index();
    }

    @Override
    public long leaderId() {
        return members.get().getFirst().id();
    }

    @Override
    public Membership membership() {
        return new Membership(members.get(), Set.of(), null);
    }

    @Override
    public void hashPassword(String password, Callback<ByteString> callback) {
        callback.onSuccess(ByteString.copyFromUtf8(password));
    }

    @Override
    public void checkPassword(ByteString hash, String password, Callback<Boolean> callback) {
        callback.onSuccess(hash.toStringUtf8().equals(password));
    }
}

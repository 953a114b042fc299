package dev.cetera.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.schema.Backend;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A state machine to which tests apply one request after the other. Confined to the test.
final class ApplyFixture {
    static final Path DB = Path.of("/db");
    static final Version RELEASE = new Version(3, 3, 27);

    final StateMachine state;
    final List<Changes> notifiedChanges = new ArrayList<>();
    private long index;
    private AuthInfo authInfo = AuthInfo.ANONYMOUS;

    ApplyFixture(FakeDisk disk, long quotaBytes) throws IOException {
        this(disk, quotaBytes, CredentialProviders.withoutTokens());
    }

    ApplyFixture(FakeDisk disk, long quotaBytes, CredentialProviders credentialProviders) throws IOException {
        this(disk, quotaBytes, credentialProviders, RELEASE, StateLimits.DEFAULTS);
    }

    ApplyFixture(FakeDisk disk, StateLimits limits) throws IOException {
        this(disk, Long.MAX_VALUE, CredentialProviders.withoutTokens(), RELEASE, limits);
    }

    /// A machine whose cluster version is 3.`minor`.
    static ApplyFixture atVersion(int minor) throws IOException {
        var machine = new ApplyFixture(
                new FakeDisk(1),
                Long.MAX_VALUE,
                CredentialProviders.withoutTokens(),
                Releases.NEWEST,
                StateLimits.DEFAULTS);
        machine.apply(Members.setVersion(1, new Version(3, minor, 0)).toByteArray());
        return machine;
    }

    private ApplyFixture(
            FakeDisk disk,
            long quotaBytes,
            CredentialProviders credentialProviders,
            Version release,
            StateLimits limits)
            throws IOException {
        var backend = Backend.open(disk, DB);
        var v2Store = new V2Store();
        state = StateMachine.open(
                        backend,
                        v2Store,
                        new Members(v2Store),
                        2,
                        quotaBytes,
                        release,
                        credentialProviders,
                        limits,
                        IndexSettings.besideBackend(backend),
                        notifiedChanges::add)
                .machine();
        state.setAwaitedPredicate(_ -> true);
        index = state.backend().consistentIndex();
    }

    ApplyFixture() throws IOException {
        this(new FakeDisk(1), Long.MAX_VALUE);
    }

    /// Sets the user of all later requests.
    void actAs(AuthInfo user) {
        authInfo = user;
    }

    long revision() {
        return state.store().view().revision();
    }

    ApplyResult apply(InternalRaftRequest.Builder request) throws IOException {
        var header = RequestHeader.newBuilder()
                .setID(77)
                .setUsername(authInfo.user())
                .setAuthRevision(authInfo.revision());
        var withHeader = request.setHeader(header).build();
        return apply(withHeader.toByteArray());
    }

    /// Applies the encoded data of a log entry.
    ApplyResult apply(byte[] data) throws IOException {
        return state.apply(new Entry(1, ++index, EntryType.NORMAL, data), 0, 0);
    }

    Outcome<?> applyForOutcome(InternalRaftRequest.Builder request) throws IOException {
        return switch (apply(request)) {
            case ApplyResult.Request(long id, var outcome, boolean _) when id == 77 -> outcome;
            case ApplyResult.Compacting(long id, var outcome, var _, boolean _) when id == 77 -> outcome;
            case ApplyResult.LeaseRevoked(long id, var outcome, long _) when id == 77 -> outcome;
            case ApplyResult.AuthRequest(long id, var outcome, var _) when id == 77 -> outcome;
            case ApplyResult unexpected -> throw new AssertionError(unexpected);
        };
    }

    <T extends Message> T applyOk(InternalRaftRequest.Builder request, Class<T> type) throws IOException {
        if (applyForOutcome(request) instanceof Outcome.Success<?>(var response)) {
            return type.cast(response instanceof DeferredResponse deferred ? deferred.readAll() : response);
        }
        throw new AssertionError("refused");
    }

    Refusal applyRejected(InternalRaftRequest.Builder request) throws IOException {
        if (applyForOutcome(request) instanceof Outcome.Refused<?>(var reason)) {
            return reason;
        }
        throw new AssertionError("done");
    }

    // Requests

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static PutRequest.Builder put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    static InternalRaftRequest.Builder raftRequest(PutRequest.Builder put) {
        return InternalRaftRequest.newBuilder().setPut(put);
    }

    static DeleteRangeRequest.Builder delete(String key, String end) {
        return DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    static InternalRaftRequest.Builder raftRequest(DeleteRangeRequest.Builder delete) {
        return InternalRaftRequest.newBuilder().setDeleteRange(delete);
    }

    static InternalRaftRequest.Builder raftRequest(TxnRequest.Builder txn) {
        return InternalRaftRequest.newBuilder().setTxn(txn);
    }

    static InternalRaftRequest.Builder grant(long id, long ttlSeconds) {
        return InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
    }

    static InternalRaftRequest.Builder compact(long revision) {
        return InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
    }

    static RequestOp op(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    static RequestOp op(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    static RequestOp op(DeleteRangeRequest.Builder delete) {
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    static RequestOp op(TxnRequest.Builder txn) {
        return RequestOp.newBuilder().setRequestTxn(txn).build();
    }

    static RangeRequest.Builder range(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }

    static Compare.Builder compare(String key, Compare.CompareTarget target, Compare.CompareResult result) {
        return Compare.newBuilder().setKey(bytes(key)).setTarget(target).setResult(result);
    }
}

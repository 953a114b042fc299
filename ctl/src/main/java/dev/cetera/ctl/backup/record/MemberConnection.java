package dev.cetera.ctl.backup.record;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.backup.RecordedHash;
import dev.cetera.ctl.rpc.ResponseStream;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// A recorder's connection to one member. Calls reauthenticate when the token has expired, and throw [RpcException] on
/// failure. Thread-safe.
final class MemberConnection implements RevisionReader, AutoCloseable {
    /// Selects all keys when used as both the key and the range end.
    private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[1]);

    /// Added to the timeout of calls whose work grows with the data.
    private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration HASH_TIMEOUT = Duration.ofMinutes(10);

    private final Rpc rpc;
    private final Duration timeout;

    /// Creates a connection.
    ///
    /// @param member a target with exactly one endpoint
    MemberConnection(Target member, Duration timeout) {
        this.rpc = Rpc.connect(member);
        this.timeout = timeout;
    }

    @Override
    public Head head() {
        return head(range(RangeRequest.newBuilder(), timeout));
    }

    @Override
    public Optional<Head> headUnlessCompacted(long revision) {
        return unlessCompacted(() -> head(range(RangeRequest.newBuilder().setRevision(revision), timeout)));
    }

    @Override
    public OptionalLong countKeys(long revision) {
        var request = RangeRequest.newBuilder().setRangeEnd(ZERO_KEY).setRevision(revision);
        return unlessCompacted(() -> range(request, timeout.plus(COUNT_TIMEOUT)))
                .map(response -> OptionalLong.of(response.getCount()))
                .orElseGet(OptionalLong::empty);
    }

    private RangeResponse range(RangeRequest.Builder request, Duration callTimeout) {
        return rpc.call(
                KVGrpc.getRangeMethod(),
                request.setKey(ZERO_KEY).setCountOnly(true).build(),
                RetryPolicy.ALWAYS,
                callTimeout);
    }

    private static Head head(RangeResponse response) {
        return new Head(
                response.getHeader().getClusterId(), response.getHeader().getRevision());
    }

    /// Watches all keys. The stream ends when the member loses its leader.
    ResponseStream<WatchResponse> watch(long fromRevision, boolean fragments) {
        var create = WatchCreateRequest.newBuilder()
                .setKey(ZERO_KEY)
                .setRangeEnd(ZERO_KEY)
                .setStartRevision(fromRevision)
                .setFragment(fragments);
        var request = WatchRequest.newBuilder().setCreateRequest(create).build();
        return ResponseStream.open(rpc, WatchGrpc.getWatchMethod(), Map.of("hasleader", "true"), request);
    }

    ResponseStream<SnapshotResponse> snapshot() {
        return ResponseStream.open(
                rpc, MaintenanceGrpc.getSnapshotMethod(), Map.of(), SnapshotRequest.getDefaultInstance());
    }

    /// Returns the KV hash at a revision, or empty if the revision is compacted.
    Optional<RecordedHash> hash(long revision) {
        var request = HashKVRequest.newBuilder().setRevision(revision).build();
        return unlessCompacted(() -> rpc.call(
                        MaintenanceGrpc.getHashKVMethod(), request, RetryPolicy.ALWAYS, timeout.plus(HASH_TIMEOUT)))
                .map(response -> new RecordedHash(revision, response.getCompactRevision(), response.getHash()));
    }

    /// Returns a lease's granted TTL in seconds, or 0 if the lease no longer exists.
    long grantedTtl(long lease) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        try {
            return rpc.call(LeaseGrpc.getLeaseTimeToLiveMethod(), request, RetryPolicy.ALWAYS, timeout)
                    .getGrantedTTL();
        } catch (RpcException e) {
            if (String.valueOf(e.getMessage()).endsWith("lease not found")) {
                return 0;
            }
            throw e;
        }
    }

    /// Makes a short, idempotent call.
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return rpc.call(method, request, RetryPolicy.ALWAYS, timeout);
    }

    private static <T> Optional<T> unlessCompacted(Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (RpcException e) {
            if (Refusal.COMPACTED.text().equals(e.getMessage())) {
                return Optional.empty();
            }
            throw e;
        }
    }

    @Override
    public void close() {
        rpc.close();
    }
}

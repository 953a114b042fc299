package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Namespace;
import java.util.Set;
import java.util.stream.Collectors;

/// Everything that determines the events of a watch, except its start revision. Watchers with equal keys can share an
/// upstream watch, which its member keeps authorizing for all of them. Immutable.
///
/// @param key including the namespace
record WatchKey(Credentials credentials, ByteString key, ByteString end, Set<FilterType> filters, boolean prevKv) {
    /// The key that a member watches if the requested key is empty.
    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    static WatchKey of(Credentials credentials, WatchCreateRequest request, Namespace namespace) {
        var key = namespace.prefix().concat(request.getKey());
        return new WatchKey(
                credentials,
                copy(key.isEmpty() ? SMALLEST_KEY : key),
                copy(namespace.mapRangeEnd(request.getRangeEnd())),
                request.getFiltersList().stream()
                        .filter(filter -> filter != FilterType.UNRECOGNIZED)
                        .collect(Collectors.toUnmodifiableSet()),
                request.getPrevKv());
    }

    /// Copies a parsed field, which would otherwise retain its whole request.
    private static ByteString copy(ByteString field) {
        return ByteString.copyFrom(field.asReadOnlyByteBuffer());
    }

    int bytes() {
        return key.size() + end.size();
    }

    WatchCreateRequest createRequest(long startRevision) {
        return WatchCreateRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(end)
                .addAllFilters(filters)
                .setPrevKv(prevKv)
                .setStartRevision(startRevision)
                .setProgressNotify(true)
                .build();
    }

    /// Returns a request that yields the current revision if the caller may read the range and `revision` is not
    /// compacted. The range is in the branch that does not run, so it is authorized but not scanned.
    TxnRequest probeRequest(long revision) {
        var range = RangeRequest.newBuilder().setKey(key).setSerializable(true).setCountOnly(true);
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(range.clone().setRevision(revision)))
                .addFailure(RequestOp.newBuilder().setRequestRange(range.setRangeEnd(end)))
                .build();
    }
}

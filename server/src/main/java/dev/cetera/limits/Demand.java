package dev.cetera.limits;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.mvcc.KeySizes;
import dev.cetera.rpc.call.Operations;
import java.io.IOException;
import java.util.List;
import java.util.function.ToLongFunction;

/// What one request asks of a prefix. The branch that a transaction will take is unknown at admission, so the larger
/// one counts, at each depth. Deletes earn no credit. Confined to one admission.
final class Demand {
    /// The keys of a request that are looked up; further ones count as new. Admission runs on an event loop.
    private static final int MAX_LOOKUPS = 1024;

    /// Returns the size of a live key, or [KeySizes#ABSENT].
    interface Sizes {
        long storedBytes(ByteString key) throws IOException;
    }

    private final Message request;
    private final Sizes sizes;
    private int lookupCount;

    Demand(Message request, Sizes sizes) {
        this.request = request;
        this.sizes = sizes;
    }

    /// Returns the number of puts. A lease grant counts as one where all keys are limited.
    long writes(ByteString prefix) {
        return request instanceof LeaseGrantRequest && prefix.isEmpty() ? 1 : sum(request, prefix, _ -> 1);
    }

    /// Returns whether the request has puts, and each replaces a value by a smaller one.
    boolean onlyShrinks(ByteString prefix) {
        return !(request instanceof LeaseGrantRequest) && sum(request, prefix, put -> growth(put) < 0 ? 0 : 1) == 0;
    }

    /// Returns an upper bound of [#newBytes] that needs no lookup.
    long putBytes(ByteString prefix) {
        return sum(request, prefix, Demand::size);
    }

    long newBytes(ByteString prefix) {
        return sum(request, prefix, this::growth);
    }

    long newKeys(ByteString prefix) {
        return sum(request, prefix, put -> currentSize(put) == KeySizes.ABSENT ? 1 : 0);
    }

    /// Returns whether the response can contain keys of the scope.
    boolean reads(Limit.Scope scope) {
        return Operations.anyMatch(
                request,
                operation -> operation instanceof RangeRequest range
                        && !range.getCountOnly()
                        && scope.overlaps(range.getKey(), range.getRangeEnd()));
    }

    boolean isReadOnly() {
        return !Operations.writesKeys(request);
    }

    private static long size(PutRequest put) {
        return (long) put.getKey().size() + put.getValue().size();
    }

    private long growth(PutRequest put) {
        return put.getIgnoreValue() ? 0 : size(put) - currentSize(put);
    }

    private long currentSize(PutRequest put) {
        try {
            return ++lookupCount > MAX_LOOKUPS ? KeySizes.ABSENT : sizes.storedBytes(put.getKey());
        } catch (IOException _) {
            return KeySizes.ABSENT; // the store is closed or damaged, which stops the member
        }
    }

    private static long sum(Message request, ByteString prefix, ToLongFunction<PutRequest> cost) {
        return switch (request) {
            case PutRequest put when put.getKey().startsWith(prefix) -> cost.applyAsLong(put);
            case TxnRequest txn ->
                Math.max(sum(txn.getSuccessList(), prefix, cost), sum(txn.getFailureList(), prefix, cost));
            default -> 0;
        };
    }

    private static long sum(List<RequestOp> branch, ByteString prefix, ToLongFunction<PutRequest> cost) {
        long sum = 0;
        for (var operation : branch) {
            sum += sum(Operations.request(operation), prefix, cost);
        }
        return sum;
    }
}

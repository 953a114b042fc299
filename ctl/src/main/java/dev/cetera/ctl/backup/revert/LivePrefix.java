package dev.cetera.ctl.backup.revert;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import java.io.IOException;
import java.time.Duration;

/// The calls that a revert makes on one prefix of a cluster. Each throws [RpcException] on failure. Confined to one
/// thread.
public final class LivePrefix {
    private static final int FIRST_PAGE_KEYS = 16;
    private static final int MAX_PAGE_KEYS = 2048;
    private static final int PAGE_BYTES = 4 << 20;

    /// Receives keys in their order.
    public interface Visitor {
        void accept(KeyValue keyValue) throws IOException;
    }

    private final Rpc rpc;
    private final Duration timeout;
    private final ByteString prefix;

    /// Creates an instance.
    ///
    /// @param rpc should limit the size of responses; a page that exceeds the limit is requested with fewer keys
    /// @param prefix not empty
    public LivePrefix(Rpc rpc, Duration timeout, ByteString prefix) {
        this.rpc = rpc;
        this.timeout = timeout;
        this.prefix = prefix;
    }

    public long clusterId() {
        return range(RangeRequest.newBuilder().setKey(prefix).setCountOnly(true))
                .getHeader()
                .getClusterId();
    }

    /// Reads the keys in pages.
    ///
    /// @param revision 0 to read each page at the latest revision
    public void scan(long revision, Visitor visitor) throws IOException {
        var request = RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(RangeEnds.prefixEnd(prefix))
                .setRevision(revision);
        int limit = FIRST_PAGE_KEYS;
        while (true) {
            RangeResponse page;
            try {
                page = range(request.setLimit(limit));
            } catch (RpcException e) {
                if (limit == 1 || !isTooLarge(e)) {
                    throw e;
                }
                limit = Math.max(1, limit / 4);
                continue;
            }
            for (var keyValue : page.getKvsList()) {
                visitor.accept(keyValue);
            }
            if (!page.getMore()) {
                return;
            }
            request.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
            limit = Math.clamp(page.getSerializedSize() > PAGE_BYTES ? limit / 2 : limit * 2, 1, MAX_PAGE_KEYS);
        }
    }

    boolean hasLease(long id) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        try {
            var lease = rpc.call(LeaseGrpc.getLeaseTimeToLiveMethod(), request, RetryPolicy.ALWAYS, timeout);
            return lease.getTTL() >= 0;
        } catch (RpcException e) {
            if (isLeaseNotFound(e)) {
                return false;
            }
            throw e;
        }
    }

    /// Commits a transaction whose comparisons make it safe to repeat.
    TxnResponse commit(TxnRequest txn) {
        return rpc.call(KVGrpc.getTxnMethod(), txn, RetryPolicy.ALWAYS, timeout);
    }

    static boolean isLeaseNotFound(RpcException e) {
        return String.valueOf(e.getMessage()).endsWith("lease not found");
    }

    static boolean isTooLarge(RpcException e) {
        var message = String.valueOf(e.getMessage());
        return message.contains("code = ResourceExhausted")
                || message.equals(Refusal.REQUEST_TOO_LARGE.text())
                || message.equals(Refusal.TOO_MANY_OPS.text())
                || message.equals(Refusal.ANSWER_TOO_LARGE.text());
    }

    private RangeResponse range(RangeRequest.Builder request) {
        return rpc.call(KVGrpc.getRangeMethod(), request.build(), RetryPolicy.ALWAYS, timeout);
    }
}

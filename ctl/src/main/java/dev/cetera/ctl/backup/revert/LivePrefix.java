package dev.cetera.ctl.backup.revert;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.console.service.PrefixWindows;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// The calls on one prefix of a cluster. Each throws [RpcException] on failure. Confined to one thread.
public final class LivePrefix {
    /// The size limit for a response. A parsed one takes several times its wire size in heap.
    public static final int MAX_RESPONSE_BYTES = Math.clamp(Runtime.getRuntime().maxMemory() / 8, 4 << 20, 512 << 20);

    private static final int FIRST_PAGE_KEYS = 16;
    private static final int MAX_PAGE_KEYS = 2048;
    private static final int PAGE_BYTES = 4 << 20;
    private static final Duration RATE_LIMIT_PAUSE = Duration.ofMillis(100);

    /// A refusal that passes with time: by a rate whose maximum is not 0.
    private static final Pattern RATE_LIMIT_ERROR = Pattern.compile(
            Pattern.quote(Refusal.LIMIT_EXCEEDED) + "[a-z-]+-per-second (0*[1-9]|0+\\.0*[1-9]\\d* ?[kKMGT])");

    /// Receives keys in their order.
    public interface Visitor {
        void accept(KeyValue keyValue) throws IOException;
    }

    private final Rpc rpc;
    private final Duration timeout;
    private final ByteString prefix;
    private final Consumer<String> notices;
    private boolean hasWaited;

    /// Creates an instance.
    ///
    /// @param rpc should limit the size of responses; a page that exceeds the limit is requested with fewer keys
    /// @param notices receives a message when a call first waits for a rate limit
    public LivePrefix(Rpc rpc, Duration timeout, ByteString prefix, Consumer<String> notices) {
        this.notices = notices;
        this.rpc = rpc;
        this.timeout = timeout;
        this.prefix = prefix;
    }

    public long clusterId() {
        return header().getClusterId();
    }

    /// Returns the cluster's current revision.
    public long revision() {
        return header().getRevision();
    }

    private ResponseHeader header() {
        return range(RangeRequest.newBuilder()
                        .setKey(RangeEnds.prefixStart(prefix))
                        .setCountOnly(true))
                .getHeader();
    }

    /// Returns the number of keys at a revision.
    public long count(long revision) {
        return range(RangeRequest.newBuilder()
                        .setKey(RangeEnds.prefixStart(prefix))
                        .setRangeEnd(RangeEnds.prefixEnd(prefix))
                        .setRevision(revision)
                        .setCountOnly(true))
                .getCount();
    }

    /// Reads the keys in pages. The member prepares the next page while the visitor has a small one.
    ///
    /// @param revision 0 to read each page at the latest revision
    public void scan(long revision, Visitor visitor) throws IOException {
        var pages = new Pages(revision);
        var page = pages.next();
        while (true) {
            boolean isLast = pages.windows.isDone();
            boolean readsAhead = !isLast && page.getSerializedSize() <= PAGE_BYTES;
            var next = new FutureTask<>(pages::next);
            try {
                if (readsAhead) {
                    Thread.ofPlatform().name("next page").daemon().start(next);
                }
                for (var keyValue : page.getKvsList()) {
                    visitor.accept(keyValue);
                }
                if (isLast) {
                    return;
                }
                page = readsAhead ? Rpc.awaitWithin(next, null) : pages.next();
            } finally {
                next.cancel(true);
            }
        }
    }

    /// The pages of one scan. Used by one thread at a time.
    private final class Pages {
        private final PrefixWindows windows = new PrefixWindows(Key.of(prefix.asReadOnlyByteBuffer()));
        private final long revision;
        private int limit = FIRST_PAGE_KEYS;

        Pages(long revision) {
            this.revision = revision;
        }

        RangeResponse next() {
            var page = read(windows.range());
            if (page.getMore()) {
                windows.readPart(key(page.getKvs(0)), key(page.getKvsList().getLast()), page.getCount());
                limit = Math.clamp(page.getSerializedSize() > PAGE_BYTES ? limit / 2 : limit * 2, 1, MAX_PAGE_KEYS);
            } else {
                windows.readAll(page.getKvsCount());
            }
            return page;
        }

        private RangeResponse read(KeyRange window) {
            var request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFrom(window.key().buffer()))
                    .setRangeEnd(ByteString.copyFrom(window.end().buffer()))
                    .setRevision(revision);
            while (true) {
                try {
                    return range(request.setLimit(limit));
                } catch (RpcException e) {
                    if (limit == 1 || !isTooLarge(e)) {
                        throw e;
                    }
                    limit = Math.max(1, limit / 4);
                }
            }
        }
    }

    private static Key key(KeyValue keyValue) {
        return Key.of(keyValue.getKey().asReadOnlyByteBuffer());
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
        return call(KVGrpc.getTxnMethod(), txn, RetryPolicy.ALWAYS);
    }

    /// Commits a transaction, and repeats it only if it has certainly had no effect.
    public TxnResponse commitOnce(TxnRequest txn) {
        return call(KVGrpc.getTxnMethod(), txn, RetryPolicy.IF_NOT_SENT);
    }

    /// Puts a key without a comparison, and returns the revision.
    long put(PutRequest put) {
        return call(KVGrpc.getPutMethod(), put, RetryPolicy.IF_NOT_SENT)
                .getHeader()
                .getRevision();
    }

    /// Returns a key at a revision, or at the latest one for 0. An absent key has a modification revision of 0.
    KeyValue get(ByteString key, long revision) {
        var response = range(RangeRequest.newBuilder().setKey(key).setRevision(revision));
        return response.getKvsCount() == 0 ? KeyValue.newBuilder().setKey(key).build() : response.getKvs(0);
    }

    static boolean isLeaseNotFound(RpcException e) {
        return String.valueOf(e.getMessage()).endsWith("lease not found");
    }

    public static boolean isTooLarge(RpcException e) {
        var message = String.valueOf(e.getMessage());
        return message.contains("code = ResourceExhausted")
                || message.equals(Refusal.REQUEST_TOO_LARGE.text())
                || message.equals(Refusal.TOO_MANY_OPS.text())
                || message.equals(Refusal.ANSWER_TOO_LARGE.text());
    }

    private RangeResponse range(RangeRequest.Builder request) {
        return call(KVGrpc.getRangeMethod(), request.build(), RetryPolicy.ALWAYS);
    }

    /// Repeats a call for as long as a rate limit refuses it. A refused call has no effect.
    private <Q, A> A call(MethodDescriptor<Q, A> method, Q request, RetryPolicy retries) {
        while (true) {
            try {
                return rpc.call(method, request, retries, timeout);
            } catch (RpcException e) {
                if (!RATE_LIMIT_ERROR.matcher(String.valueOf(e.getMessage())).lookingAt()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (!hasWaited) {
                    notices.accept(e.getMessage() + "; continuing at that rate");
                    hasWaited = true;
                }
                LockSupport.parkNanos(RATE_LIMIT_PAUSE.toNanos());
            }
        }
    }
}

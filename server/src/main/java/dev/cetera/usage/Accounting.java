package dev.cetera.usage;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.ceterapb.TopResponse;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.Operations;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.V2KeyRequest;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Sizes;
import dev.cetera.watch.Events;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Attributes each request to its client and to the prefix of its first key, and each watch response to the prefix of
/// its first event. A transaction's bytes go to the prefixes of the operations that it has executed. Thread-safe.
public final class Accounting implements RequestInterceptor {
    private final Prefixes prefixes;
    private final LoadWindow window = new LoadWindow(System.nanoTime());

    public Accounting(Prefixes prefixes) {
        this.prefixes = prefixes;
    }

    @Override
    public void completed(ClientRequest request) {
        var client = request.client();
        long now = request.startNanos() + request.elapsedNanos();
        var key = firstKey(request.message());
        var prefix = key == null ? null : prefixes.of(key);
        if (request.message() instanceof TxnRequest txn && request.response() instanceof TxnResponse result) {
            window.addRequest(now, client, prefix, request.elapsedNanos(), 0, 0);
            var operationIndex = new AtomicInteger();
            Operations.forEachExecuted(txn, result, (operation, response) -> {
                var operationPrefix = prefixes.of(Operations.key(operation));
                long readBytes = response.getSerializedSize() + request.streamedBytes(operationIndex.getAndIncrement());
                window.addOperation(now, client, operationPrefix, readBytes, writtenBytes(operation));
            });
        } else {
            long bytesWritten = request.status().isOk() ? writtenBytes(request.message()) : 0;
            window.addRequest(now, client, prefix, request.elapsedNanos(), request.responseBytes(), bytesWritten);
        }
    }

    private static long writtenBytes(Message request) {
        return request instanceof PutRequest put
                ? (long) put.getKey().size() + put.getValue().size()
                : 0;
    }

    private static @Nullable ByteString firstKey(Message request) {
        return switch (request) {
            case PutRequest _, RangeRequest _, DeleteRangeRequest _ -> Operations.key(request);
            case WatchCreateRequest watch -> watch.getKey();
            case TxnRequest txn
            when txn.getCompareCount() > 0 -> txn.getCompare(0).getKey();
            case TxnRequest txn when txn.getSuccessCount() > 0 -> firstKey(Operations.request(txn.getSuccess(0)));
            default -> null;
        };
    }

    @Override
    public void eventsSent(Client client, Events events) {
        var prefix = prefixes.of(UnsafeByteOperations.unsafeWrap(events.firstKey()));
        window.addEvents(System.nanoTime(), client, prefix, events.count(), events.size());
    }

    @Override
    public void v2KeyCompleted(V2KeyRequest request, long elapsedNanos, @Nullable V2Event change) {
        long bytesWritten = change == null ? 0 : writtenBytes(request.v3Equivalent());
        window.addRequest(
                System.nanoTime(), request.client(), prefixes.of(request.key()), elapsedNanos, 0, bytesWritten);
    }

    @Override
    public void v2NodeSent(Client client, V2Node node) {
        window.addOperation(System.nanoTime(), client, prefixes.of(V2Sizes.key(node.key())), V2Sizes.of(node), 0);
    }

    @Override
    public void v2EventSent(Client client, V2Event event) {
        var node = event.node();
        window.addEvents(System.nanoTime(), client, prefixes.of(V2Sizes.key(node.key())), 1, V2Sizes.of(node));
    }

    TopResponse.Builder report() {
        return window.report(System.nanoTime());
    }
}

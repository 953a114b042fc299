package dev.cetera.client;

import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.api.v3lockpb.UnlockRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// The server-side Lock service, in which the member waits on the caller's behalf. Methods block, like those of [KV].
public final class LockService {
    private final CallInvoker calls;

    LockService(CallInvoker calls) {
        this.calls = calls;
    }

    /// The response to an acquired lock.
    ///
    /// @param key exists while the lock is held; pass it to [#unlock]
    public record LockResponse(Header header, Key key) {}

    /// The response to a released lock.
    public record UnlockResponse(Header header) {}

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public LockService within(Duration timeout) {
        return new LockService(calls.within(timeout));
    }

    /// Blocks until the lock is acquired.
    ///
    /// @param lease the lock is released when this lease expires or is revoked
    public LockResponse lock(Key name, long lease) {
        return CallInvoker.await(async().lock(name, lease));
    }

    /// Releases the lock that `key` represents.
    public UnlockResponse unlock(Key key) {
        return CallInvoker.await(async().unlock(key));
    }

    /// The asynchronous form of [LockService].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [LockService#lock].
        public CompletableFuture<LockResponse> lock(Key name, long lease) {
            return calls.call(
                    LockGrpc.getLockMethod(),
                    LockRequest.newBuilder()
                            .setName(calls.namespace().outer(name).content())
                            .setLease(lease)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new LockResponse(
                            Protos.header(response.getHeader()),
                            calls.namespace().inner(new Key(response.getKey()))));
        }

        /// Releases a lock. The request is not retried once sent: a late duplicate would release a lock that the same
        /// lease may have acquired again since.
        public CompletableFuture<UnlockResponse> unlock(Key key) {
            return calls.call(
                    LockGrpc.getUnlockMethod(),
                    UnlockRequest.newBuilder()
                            .setKey(calls.namespace().outer(key).content())
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new UnlockResponse(Protos.header(response.getHeader())));
        }
    }
}

package dev.cetera.client.transport;

import dev.cetera.client.call.CallFailure;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The future of one [UnaryCall].
final class UnaryCallFuture<A, R> extends CallFuture<R> {
    private final TimedResponseMapper<A, R> mapper;
    private final Function<CallFailure, RuntimeException> exceptionFactory;
    private volatile @Nullable UnaryCall<?, A> call;

    UnaryCallFuture(TimedResponseMapper<A, R> mapper, Function<CallFailure, RuntimeException> exceptionFactory) {
        this.mapper = mapper;
        this.exceptionFactory = exceptionFactory;
    }

    void start(UnaryCall<?, A> newCall) {
        call = newCall;
        newCall.start();
    }

    @Override
    public void workUntilDone() throws InterruptedException {
        var currentCall = call;
        if (currentCall != null && !isDone()) {
            currentCall.callbacks().runUntil(this);
        }
    }

    void onResponse(A message, long sentNanos) {
        try {
            succeed(mapper.map(message, sentNanos));
        } catch (Throwable e) { // such as an OutOfMemoryError; no deadline remains to end the wait
            fail(e);
        }
    }

    void onFailure(CallFailure failure) {
        fail(exceptionFactory.apply(failure));
    }

    @Override
    protected void cancelInFlight() {
        var currentCall = call;
        if (currentCall != null) {
            currentCall.cancel();
        }
    }
}

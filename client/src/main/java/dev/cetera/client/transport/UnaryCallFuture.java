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

    void start(UnaryCall<?, A> started) {
        call = started;
        started.start();
    }

    void answered(A message, long sentNanos) {
        try {
            succeed(mapper.of(message, sentNanos));
        } catch (Throwable e) { // such as an OutOfMemoryError; no deadline remains to end the wait
            fail(e);
        }
    }

    void failed(CallFailure failure) {
        fail(exceptionFactory.apply(failure));
    }

    @Override
    protected void giveUp() {
        var running = call;
        if (running != null) {
            running.cancel();
        }
    }
}

package dev.cetera.node;

import dev.cetera.api.Refusal;
import java.util.function.Consumer;

/// Receives the result of one operation. Exactly one of the two methods is called, exactly once, from any thread,
/// possibly before the call that started the operation returns. Implementations must return quickly and never block.
public interface Callback<T> {
    void onSuccess(T value);

    void onError(Refusal refusal);

    /// Returns a callback that ignores the result, for an operation that its caller retries anyway.
    static <T> Callback<T> noop() {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {}

            @Override
            public void onError(Refusal refusal) {}
        };
    }

    /// Returns a callback for an intermediate step: it passes a result to `nextStep` and a refusal to `errorCallback`.
    static <T> Callback<T> andThen(Callback<?> errorCallback, Consumer<T> nextStep) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                nextStep.accept(value);
            }

            @Override
            public void onError(Refusal refusal) {
                errorCallback.onError(refusal);
            }
        };
    }

    /// Returns a callback that runs `action` and then completes `callback` with the same result.
    static <T> Callback<T> runBefore(Runnable action, Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                action.run();
                callback.onSuccess(value);
            }

            @Override
            public void onError(Refusal refusal) {
                action.run();
                callback.onError(refusal);
            }
        };
    }
}

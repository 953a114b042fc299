package dev.cetera.node;

import dev.cetera.api.Refusal;
import java.util.function.Consumer;

/// Receives the result of one operation. Exactly one of the two methods is called, exactly once, from any thread,
/// possibly before the call that started the operation returns. Implementations must return quickly and never block.
public interface Callback<T> {
    void done(T value);

    void refused(Refusal why);

    /// Returns a callback that ignores the result, for an operation that its caller retries anyway.
    static <T> Callback<T> ignoring() {
        return new Callback<>() {
            @Override
            public void done(T value) {}

            @Override
            public void refused(Refusal why) {}
        };
    }

    /// Returns a callback for an intermediate step: it passes a result to `then` and a refusal to `other`.
    static <T> Callback<T> onTheWayTo(Callback<?> other, Consumer<T> then) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                then.accept(value);
            }

            @Override
            public void refused(Refusal why) {
                other.refused(why);
            }
        };
    }

    /// Returns a callback that runs `first` and then completes `callback` with the same result.
    static <T> Callback<T> after(Runnable first, Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                first.run();
                callback.done(value);
            }

            @Override
            public void refused(Refusal why) {
                first.run();
                callback.refused(why);
            }
        };
    }
}

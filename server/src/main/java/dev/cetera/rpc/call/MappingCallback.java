package dev.cetera.rpc.call;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import java.util.function.Function;

/// A callback that transforms a response before passing it on. Errors pass through unchanged.
public record MappingCallback<T, R>(Callback<R> next, Function<T, R> mapper) implements Callback<T> {
    @Override
    public void onSuccess(T value) {
        next.onSuccess(mapper.apply(value));
    }

    @Override
    public void onError(Refusal error) {
        next.onError(error);
    }
}

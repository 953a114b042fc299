package dev.cetera.rpc.call;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import java.util.function.Function;

/// A callback that transforms a response before passing it on. Errors pass through unchanged.
public record MappingCallback<T, R>(Callback<R> next, Function<T, R> form) implements Callback<T> {
    @Override
    public void done(T value) {
        next.done(form.apply(value));
    }

    @Override
    public void refused(Refusal why) {
        next.refused(why);
    }
}

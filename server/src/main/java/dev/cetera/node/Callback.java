package dev.cetera.node;

import dev.cetera.api.Refusal;
import java.util.function.Consumer;

/// Where the result of one operation goes. Exactly one of the two methods is called, exactly once, from any
/// thread, possibly before the call that started the operation has returned. Implementations return quickly
/// and never block.
public interface Callback<T> {
    void done(T value);

    void refused(Refusal why);

    /// For a step on the way to another answer, which is refused when the step is.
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
}

package dev.cetera.version;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The release that one member presents at the moment. It decides what the member reports, and its defaults and
/// formats; it never decides how a log entry is applied. Thread-safe; one thread at a time sets it.
public final class PresentedRelease implements Supplier<Version> {
    private final List<Consumer<Version>> listeners = new CopyOnWriteArrayList<>();
    private volatile Version release;

    public PresentedRelease(Version initial) {
        this.release = initial;
    }

    @Override
    public Version get() {
        return release;
    }

    public void set(Version next) {
        if (!next.equals(release)) {
            release = next;
            listeners.forEach(listener -> listener.accept(next));
        }
    }

    /// Registers a listener, which must not block.
    public void onChange(Consumer<Version> listener) {
        listeners.add(listener);
    }
}

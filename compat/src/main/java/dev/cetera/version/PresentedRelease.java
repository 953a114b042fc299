package dev.cetera.version;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The release that a member currently presents. It determines the reported version, defaults and formats, but never
/// how a log entry is applied. Thread-safe; only one thread at a time may set it.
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

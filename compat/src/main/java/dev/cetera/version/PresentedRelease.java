package dev.cetera.version;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The release that a member currently presents. It determines defaults and formats, but never how a log entry is
/// applied. Thread-safe; only one thread at a time may set it.
public final class PresentedRelease implements Supplier<Version> {
    private final List<Consumer<Version>> listeners = new CopyOnWriteArrayList<>();
    private volatile Version release;
    private volatile @Nullable Version lowestReported;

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

    /// Returns the server version that clients see. Like that of etcd, it is ahead of the cluster version while the
    /// member waits for an upgrade, and during a downgrade.
    public Version reported() {
        return VersionPolicy.max(lowestReported, release);
    }

    /// Sets the lower bound of [#reported]; null removes it.
    public void reportAtLeast(@Nullable Version lowest) {
        lowestReported = lowest;
    }

    /// Registers a listener, which must not block.
    public void onChange(Consumer<Version> listener) {
        listeners.add(listener);
    }
}

package dev.cetera.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.KeySizes;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/// The number and size of the live keys with a prefix: a scan at one revision, plus the changes of all later ones. It
/// follows the applied entries, so it includes writes through other members and expired leases. Guarded by its own
/// lock.
final class PrefixSize implements ChangeListener {
    /// An amount of live data, or a change in it.
    record Size(long keys, long bytes) {
        static final Size ZERO = new Size(0, 0);

        Size plus(long deltaKeys, long deltaBytes) {
            return new Size(keys + deltaKeys, bytes + deltaBytes);
        }
    }

    private final ByteString prefix;
    private final KeySizes sizes;

    /// The size at `baseRevision`; during a scan, the earlier estimate of it.
    @GuardedBy("this")
    private Size base = Size.ZERO;

    @GuardedBy("this")
    private long baseRevision;

    @GuardedBy("this")
    private Size delta = Size.ZERO;

    /// Whether changes were missed, so that a scan is needed.
    private volatile boolean stale = true;

    PrefixSize(ByteString prefix, KeySizes sizes) {
        this.prefix = prefix;
        this.sizes = sizes;
    }

    synchronized Size get() {
        return base.plus(delta.keys, delta.bytes);
    }

    /// Scans the prefix if that is needed. This object must already receive the changes.
    void refresh(BooleanSupplier cancelled) throws IOException {
        if (!stale) {
            return;
        }
        stale = false;
        long keys = 0;
        long bytes = 0;
        try (var scan = beginScan()) {
            while (!cancelled.getAsBoolean() && scan.next()) {
                keys++;
                bytes += scan.size();
            }
        } catch (IOException e) {
            stale = true;
            throw e;
        }
        synchronized (this) {
            base = new Size(keys, bytes);
        }
    }

    /// A revision is visible before its changes are delivered. With the lock held, every change that the scan does not
    /// see is therefore delivered after the new base revision is set.
    private synchronized KeySizes.Scan beginScan() throws IOException {
        var scan = sizes.scan(prefix.toByteArray());
        base = get();
        baseRevision = scan.revision();
        delta = Size.ZERO;
        return scan;
    }

    @Override
    public void accept(Changes changes) {
        try {
            var events = changes.events();
            for (int sub = 0; sub < events.size(); sub++) {
                var kv = events.get(sub).kv();
                var key = kv.key();
                if (UnsafeByteOperations.unsafeWrap(key).startsWith(prefix)) {
                    long newBytes = events.get(sub).type() == Event.Type.PUT ? kv.contentBytes() : KeySizes.ABSENT;
                    add(changes.revision(), sizes.sizeBefore(key, changes.revision(), sub), newBytes);
                }
            }
        } catch (IOException _) {
            stale = true; // the scan reports the error if it persists
        }
    }

    private synchronized void add(long revision, long oldBytes, long newBytes) {
        if (revision > baseRevision) {
            delta = delta.plus(Long.signum(newBytes) - Long.signum(oldBytes), newBytes - oldBytes);
        }
    }

    @Override
    public void onResync(long revision) {
        stale = true;
    }
}

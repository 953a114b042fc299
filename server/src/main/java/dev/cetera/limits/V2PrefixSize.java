package dev.cetera.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.limits.PrefixSize.Size;
import dev.cetera.v2.V2Action;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Reader;
import dev.cetera.v2.V2Sizes;
import java.util.LongSummaryStatistics;

/// The number and size of the v2 keys with a prefix: the last scan, plus the later writes through this member. The next
/// scan finds all other changes. Guarded by its own lock.
final class V2PrefixSize {
    private final ByteString prefix;

    /// The size at `baseIndex`; during a scan, the earlier estimate of it.
    @GuardedBy("this")
    private Size base = Size.ZERO;

    @GuardedBy("this")
    private long baseIndex = -1;

    @GuardedBy("this")
    private Size delta = Size.ZERO;

    V2PrefixSize(ByteString prefix) {
        this.prefix = prefix;
    }

    synchronized Size get() {
        return base.plus(delta.keys(), delta.bytes());
    }

    /// Scans the prefix if the store has changed.
    void refresh(V2Reader store) {
        V2Sizes sizes;
        synchronized (this) {
            sizes = store.sizes();
            if (sizes.index() == baseIndex) {
                return;
            }
            base = get();
            baseIndex = sizes.index();
            delta = Size.ZERO;
        }
        var totals = new LongSummaryStatistics();
        sizes.scan(prefix, totals);
        synchronized (this) {
            base = new Size(totals.getCount(), totals.getSum());
        }
    }

    synchronized void accept(V2Event event) {
        if (event.index() > baseIndex && V2Sizes.key(event.node().key()).startsWith(prefix)) {
            boolean deleted = event.action() == V2Action.DELETE || event.action() == V2Action.COMPARE_AND_DELETE;
            long oldBytes = event.previous() == null ? 0 : V2Sizes.of(event.previous());
            long newBytes = deleted ? 0 : V2Sizes.of(event.node());
            delta = delta.plus(Long.signum(newBytes) - Long.signum(oldBytes), newBytes - oldBytes);
        }
    }
}

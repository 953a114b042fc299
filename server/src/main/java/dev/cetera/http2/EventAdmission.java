package dev.cetera.http2;

import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.net.Connections;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Makes a connection's large watch responses wait for a [SendPermit], and keeps later ones behind them. All watchers
/// share one copy of an event in the heap, but each socket gets its own. The windows of the watch streams bound what
/// waits here. Confined to the connection's event loop.
final class EventAdmission {
    /// The heap of a wait. The responses count in the budget for events.
    private static final long WAITING_BYTES = 256;

    private final Channel channel;
    private final UnsentAccount account;

    /// Covers all writes until the next flush, after which the socket is measured. Null if none of them is large.
    private @Nullable SendPermit permit;

    /// Null unless the permit is awaited.
    private @Nullable List<Runnable> waitingWrites;

    EventAdmission(Channel channel, UnsentAccount account) {
        this.channel = channel;
        this.account = account;
    }

    /// Runs a write now or in its turn. If it has any bytes, it must lead to [#onFlushed].
    void submit(long bytes, Runnable write) {
        if (bytes > UnsentBudget.SMALL_BYTES && permit == null && channel.isActive()) {
            permit = SendPermit.forBytes(account, Math.min(bytes, UnsentAccount.STREAMING_BYTES));
            if (!permit.tryAcquire()) {
                var writes = new ArrayList<Runnable>();
                waitingWrites = writes;
                permit.await(WAITING_BYTES, admitted -> onWaitEnded(admitted, writes));
            }
        }
        if (waitingWrites == null) {
            write.run();
        } else {
            waitingWrites.add(write);
        }
    }

    private void onWaitEnded(boolean admitted, List<Runnable> writes) {
        waitingWrites = null;
        if (!admitted) {
            Connections.abort(channel); // the writes then fail, and the client resumes its watches
        }
        writes.forEach(Runnable::run);
    }

    void onFlushed() {
        if (waitingWrites == null) {
            release();
        }
    }

    /// Returns the permit, or ends the wait of a closed connection.
    void release() {
        if (permit != null) {
            permit.release();
            permit = null;
        }
    }
}

package dev.cetera.http2;

import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Makes a connection's large watch responses wait for a [SendPermit], and keeps later ones behind them. All watchers
/// share one copy of an event in the heap, but each socket gets its own. The windows of the watch streams bound what
/// waits here. Confined to the connection's event loop.
final class EventAdmission {

    /// Covers all writes until the next flush, after which the socket is measured.
    private final SendPermit permit;

    private final UnsentAccount account;
    private boolean permitRequested;

    /// Null unless the permit is awaited.
    private @Nullable List<Runnable> waitingWrites;

    EventAdmission(UnsentAccount account) {
        this.account = account;
        this.permit = new SendPermit(account, SendPermit.Kind.MESSAGE);
    }

    /// Runs a write now or in its turn. If it has any bytes, it must lead to [#onFlushed].
    void submit(long bytes, Runnable write) {
        if (!permitRequested && (bytes > UnsentBudget.SMALL_BYTES || (bytes > 0 && account.hasBacklog()))) {
            permitRequested = true;
            // On a closed connection the writes run too, and fail.
            if (!permit.acquire(Math.min(bytes, UnsentAccount.STREAMING_BYTES), 0, _ -> onWaitEnded())) {
                waitingWrites = new ArrayList<>();
            }
        }
        if (waitingWrites == null) {
            write.run();
        } else {
            waitingWrites.add(write);
        }
    }

    private void onWaitEnded() {
        var writes = Objects.requireNonNull(waitingWrites);
        waitingWrites = null;
        writes.forEach(Runnable::run);
    }

    void onFlushed() {
        if (permitRequested && waitingWrites == null) {
            permitRequested = false;
            permit.release();
        }
    }

    void close() {
        permit.close();
    }
}

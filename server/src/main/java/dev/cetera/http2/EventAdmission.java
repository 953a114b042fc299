package dev.cetera.http2;

import dev.cetera.memory.SendPermit;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Makes a connection's large watch responses wait for a [SendPermit], and keeps later ones of the same streams behind
/// them. All watchers share one copy of an event in the heap, but each socket gets its own. The windows of the watch
/// streams bound what waits here. Confined to the connection's event loop.
final class EventAdmission {

    /// Covers all writes until the next flush, after which the socket is measured.
    private final SendPermit permit;

    private final UnsentAccount account;
    private boolean permitRequested;

    /// The writes by stream. Null unless the permit is awaited.
    private @Nullable Map<Integer, List<Runnable>> waitingWrites;

    EventAdmission(UnsentAccount account) {
        this.account = account;
        this.permit = new SendPermit(account, SendPermit.Kind.MESSAGE);
    }

    /// Runs a write now or in its turn. It must lead to [#onFlushed].
    void submit(int stream, long bytes, Runnable write) {
        boolean needsTurn = bytes > UnsentBudget.SMALL_BYTES || account.hasSocketBacklog();
        if (needsTurn && !permitRequested) {
            permitRequested = true;
            // On a closed connection the writes run too, and fail.
            if (!permit.acquire(Math.min(bytes, UnsentAccount.STREAMING_BYTES), 0, _ -> onWaitEnded())) {
                waitingWrites = new LinkedHashMap<>();
            }
        }
        if (needsTurn && waitingWrites != null) {
            waitingWrites.computeIfAbsent(stream, _ -> new ArrayList<>()).add(write);
        } else {
            runAfterWrites(stream, write);
        }
    }

    /// Runs a task as soon as the earlier writes of its stream have run.
    void runAfterWrites(int stream, Runnable task) {
        var earlierWrites = waitingWrites == null ? null : waitingWrites.get(stream);
        if (earlierWrites == null) {
            task.run();
        } else {
            earlierWrites.add(task);
        }
    }

    private void onWaitEnded() {
        var writes = Objects.requireNonNull(waitingWrites);
        waitingWrites = null;
        writes.values().forEach(streamWrites -> streamWrites.forEach(Runnable::run));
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

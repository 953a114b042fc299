package dev.cetera.memory;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// The permission to start one large response. It counts in the [UnsentBudget] in place of bytes that are yet to be
/// produced, so that a burst of responses cannot start before the first is measured.
///
/// Thread-safe; its state is guarded by the budget's lock.
public final class SendPermit {
    private final UnsentAccount account;
    private final long bytes;
    private final boolean streamed;

    private boolean granted;
    private boolean released;
    private long waitingBytes;
    private Reservation.@Nullable WaitListener listener;

    private SendPermit(UnsentAccount account, long bytes, boolean streamed) {
        this.account = account;
        this.bytes = bytes;
        this.streamed = streamed;
    }

    /// Returns a permit that is to be released when the connection has been given the bytes.
    public static SendPermit forBytes(UnsentAccount account, long bytes) {
        return new SendPermit(account, bytes, false);
    }

    /// Returns a permit that is to be released when a streamed response has ended.
    public static SendPermit forStream(UnsentAccount account) {
        return new SendPermit(account, ClientMemory.STREAM_BYTES, true);
    }

    /// Returns false if the caller must [#await] the permit.
    public boolean tryAcquire() {
        return account.budget().tryAcquire(this);
    }

    /// Acquires the permit when it is its turn. May be called once.
    ///
    /// @param heapBytes what the call holds while it waits
    /// @param waitListener called once on the connection's event loop, also if the permit is released first
    public void await(long heapBytes, Reservation.WaitListener waitListener) {
        synchronized (account.budget()) {
            waitingBytes = heapBytes;
            listener = waitListener;
            if (released) {
                endWait(false);
            } else {
                account.budget().await(this);
            }
        }
    }

    /// Returns the permit, or ends the wait for it. Idempotent.
    public void release() {
        account.budget().release(this);
    }

    // Methods for the budget, under its lock

    boolean isPreferred() {
        return account.isPreferred(streamed ? UnsentAccount.STREAMING_BYTES : bytes);
    }

    long waitingBytes() {
        return waitingBytes;
    }

    Executor loop() {
        return account.loop();
    }

    /// Returns false if the permit has been released.
    boolean grant() {
        if (!released) {
            granted = true;
            account.addPermitted(bytes, streamed ? 1 : 0);
        }
        return granted;
    }

    void endWait(boolean admitted) {
        var waitListener = listener;
        listener = null;
        if (waitListener != null) {
            WaitQueue.execute(account.loop(), () -> waitListener.onWaitEnded(admitted));
        }
    }

    void revoke() {
        released = true;
        endWait(false);
        if (granted) {
            granted = false;
            account.addPermitted(-bytes, streamed ? -1 : 0);
        }
    }
}

package dev.cetera.memory;

import org.jspecify.annotations.Nullable;

/// A producer's turn to add bytes to a connection. It counts in the [UnsentBudget] in place of those bytes, so that a
/// burst of responses cannot start before the first is measured. It can be acquired again after each release.
///
/// Thread-safe; its state is guarded by the budget's lock.
public final class SendPermit {
    public enum Kind {
        /// A whole message.
        MESSAGE,
        /// The start of a streamed response. It covers the first chunks, until it is known how fast the client
        /// reads.
        STREAM,
        /// A chunk of a response that has started.
        CHUNK,
        /// A chunk that is a message of its own, which the client may leave unread while it makes other calls.
        STREAM_MESSAGE
    }

    private enum State {
        IDLE,
        WAITING,
        GRANTED,
        CLOSED
    }

    final UnsentAccount account;
    final Kind kind;
    private State state = State.IDLE;
    private long bytes;
    private long heapBytes;
    private Reservation.@Nullable WaitListener listener;

    public SendPermit(UnsentAccount account, Kind kind) {
        this.account = account;
        this.kind = kind;
    }

    /// Returns true if the caller has the turn. Otherwise `resume` runs on the connection's event loop when it has,
    /// unless the permit is closed first.
    public boolean acquire(long turnBytes, Runnable resume) {
        return acquire(turnBytes, 0, admitted -> {
            if (admitted) {
                resume.run();
            }
        });
    }

    /// The same for a call that is refused if too many wait.
    ///
    /// @param callBytes the heap that the call holds, outside any other budget, until it closes the permit
    /// @param waitListener called once if this returns false, unless the permit is already awaited
    public boolean acquire(long turnBytes, long callBytes, Reservation.WaitListener waitListener) {
        synchronized (account.budget()) {
            if (state == State.IDLE) {
                state = State.WAITING;
                bytes = turnBytes;
                heapBytes = callBytes;
                account.budget().request(this);
            }
            if (state != State.GRANTED && listener == null) {
                listener = waitListener;
                if (state == State.CLOSED) {
                    endWait(false);
                }
            }
            return state == State.GRANTED;
        }
    }

    /// Ends the turn, if the caller has one. The connection must have been given the bytes.
    public void release() {
        if (kind == Kind.STREAM) {
            account.scheduler().schedule(this::returnBytes, UnsentAccount.SLOW_MILLIS);
        } else {
            returnBytes();
        }
    }

    private void returnBytes() {
        synchronized (account.budget()) {
            if (state == State.GRANTED) {
                state = State.IDLE;
                account.addPermitted(kind, -bytes);
            }
        }
    }

    /// Ends the turn or the wait for good. Idempotent.
    public void close() {
        synchronized (account.budget()) {
            returnBytes();
            state = State.CLOSED;
            account.budget().remove(this);
            heapBytes = 0;
            endWait(false);
        }
    }

    // Methods for the budget, under its lock

    long bytes() {
        return bytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    void grant() {
        state = State.GRANTED;
        account.addPermitted(kind, bytes);
        endWait(true);
    }

    private void endWait(boolean admitted) {
        var waitListener = listener;
        listener = null;
        if (waitListener != null) {
            account.scheduler().schedule(() -> waitListener.onWaitEnded(admitted), 0);
        }
    }
}

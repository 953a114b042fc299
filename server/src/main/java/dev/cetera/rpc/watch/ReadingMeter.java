package dev.cetera.rpc.watch;

import dev.cetera.memory.UnsentAccount;
import java.util.concurrent.TimeUnit;

/// Classifies the client of a watch stream by the time that it takes to read a response. That it has nothing unread
/// would show little, because a slow client also finishes its last response while it waits for the next.
///
/// One response is timed at once. Positions count the bytes of the stream. Confined to the dispatcher's thread.
final class ReadingMeter {
    enum Pace {
        /// It has read more than buffers hold, in time.
        PROMPT,
        /// It has kept up so far, but had too little to read for a verdict.
        CAUGHT_UP,
        UNKNOWN,
        SLOW
    }

    /// A client is slow when it is this far behind one that reads 1 MB/s, as in [UnsentAccount].
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long NANOS_PER_BYTE = 1_000;

    private Pace pace = Pace.UNKNOWN;

    /// The bytes that the client has read in time since it was last late.
    private long timelyBytes;

    /// The unread bytes when the timed response was sent, which end at `endPosition`. Zero if none is timed.
    private long timedBytes;

    private long endPosition;
    private long deadlineNanos;

    Pace pace() {
        return pace;
    }

    /// Times the response that ends at `sentPosition`, unless the client is still reading an earlier one.
    void onSent(long readPosition, long sentPosition, long nowNanos) {
        update(readPosition, nowNanos);
        if (timedBytes == 0) {
            timedBytes = sentPosition - readPosition;
            endPosition = sentPosition;
            deadlineNanos = nowNanos + SLOW_NANOS + timedBytes * NANOS_PER_BYTE;
        }
    }

    /// Records how far the client has read. A response that is first seen to be complete after its deadline may have
    /// been read in time, and so changes nothing.
    void update(long readPosition, long nowNanos) {
        if (timedBytes == 0) {
            return;
        }
        boolean isLate = nowNanos - deadlineNanos > 0;
        if (readPosition >= endPosition) {
            timelyBytes += isLate ? 0 : timedBytes;
            timedBytes = 0;
            // Buffers take less than this, whatever the client does.
            if (timelyBytes >= UnsentAccount.STREAMING_BYTES) {
                pace = Pace.PROMPT;
            }
        } else if (isLate) {
            pace = Pace.SLOW;
            timelyBytes = 0;
        }
    }

    /// Records that the client has read all events of its watches.
    void onCaughtUp() {
        if (pace == Pace.UNKNOWN) {
            pace = Pace.CAUGHT_UP;
        }
    }
}

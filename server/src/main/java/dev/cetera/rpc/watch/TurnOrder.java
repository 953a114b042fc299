package dev.cetera.rpc.watch;

import dev.cetera.rpc.watch.ReadingMeter.Pace;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SequencedSet;

/// Decides which waiting stream of a [TurnQueue] is next.
///
/// Prompt and caught-up streams go first, in alternation, because they probably soon return what they take. After
/// [TurnQueue#TURN_NANOS] of that, the others go first for as long, so that none starves. New and slow streams
/// alternate too.
///
/// Any new or caught-up stream may turn out to be slow. Among each of these kinds, the oldest, the newest and the one
/// with the smallest response therefore alternate, so that a burst of slow ones does not delay all that differ from it.
///
/// Confined to the dispatcher's thread.
final class TurnOrder<S extends TurnOrder.Waiter> {
    /// What the order knows of a stream.
    interface Waiter {
        Pace pace();

        /// Returns the size of the response that did not fit.
        long awaitedBytes();
    }

    /// Which stream of a line is next.
    private enum Pick {
        OLDEST,
        NEWEST,
        SMALLEST;

        Pick following() {
            return switch (this) {
                case OLDEST -> NEWEST;
                case NEWEST -> SMALLEST;
                case SMALLEST -> OLDEST;
            };
        }
    }

    /// The streams that had the same pace when they began to wait.
    private final class Line {
        final SequencedSet<S> streams = new LinkedHashSet<>();
        Pick pick = Pick.OLDEST;

        S next() {
            return switch (pick) {
                case OLDEST -> streams.getFirst();
                case NEWEST -> streams.getLast();
                case SMALLEST -> Collections.min(streams, Comparator.comparingLong(Waiter::awaitedBytes));
            };
        }
    }

    private final Map<Pace, Line> lines = new EnumMap<>(Pace.class);

    /// Whether the prompt and the caught-up streams go before the others.
    private boolean fastGoFirst = true;

    /// When those that go first had their first turn, since the others last had one.
    private OptionalLong firstTurnNanos = OptionalLong.empty();

    private boolean caughtUpIsNext;
    private boolean slowIsNext;

    TurnOrder() {
        for (var pace : Pace.values()) {
            lines.put(pace, new Line());
        }
    }

    /// Adds a stream behind those of its pace, unless it waits already.
    void add(S stream) {
        for (var line : lines.values()) {
            if (line.streams.contains(stream)) {
                return;
            }
        }
        line(stream.pace()).streams.add(stream);
    }

    /// Adds a stream that does not wait yet, ahead of those of its pace.
    void addFirst(S stream) {
        line(stream.pace()).streams.addFirst(stream);
    }

    void remove(S stream) {
        for (var line : lines.values()) {
            line.streams.remove(stream);
        }
    }

    int size() {
        int size = 0;
        for (var line : lines.values()) {
            size += line.streams.size();
        }
        return size;
    }

    /// Returns whether a stream waits that had this pace when it began to.
    boolean has(Pace pace) {
        return !line(pace).streams.isEmpty();
    }

    /// Lets the other streams go first, if those that do have had their time.
    void advanceTo(long nowNanos) {
        if (firstTurnNanos.isPresent() && nowNanos - firstTurnNanos.getAsLong() >= TurnQueue.TURN_NANOS) {
            fastGoFirst = !fastGoFirst;
            firstTurnNanos = OptionalLong.empty();
        }
    }

    /// Returns the next stream, which goes on waiting. There must be one. A stream whose pace has changed moves to the
    /// end of its new line when it would be next.
    S peek() {
        while (true) {
            var pace = nextPace();
            var stream = line(pace).next();
            if (stream.pace() == pace) {
                return stream;
            }
            line(pace).streams.remove(stream);
            line(stream.pace()).streams.add(stream);
        }
    }

    /// Removes the stream that [#peek] has just returned, because it gets a turn.
    void take(S stream, long nowNanos) {
        var pace = nextPace(); // that of the stream may have changed again
        var line = line(pace);
        line.streams.remove(stream);
        if (pace == Pace.UNKNOWN || pace == Pace.CAUGHT_UP) {
            line.pick = line.pick.following();
        }
        boolean isFast = pace == Pace.PROMPT || pace == Pace.CAUGHT_UP;
        if (isFast != fastGoFirst) {
            fastGoFirst = true;
            firstTurnNanos = OptionalLong.empty();
        }
        if (isFast == fastGoFirst && firstTurnNanos.isEmpty()) {
            firstTurnNanos = OptionalLong.of(nowNanos);
        }
        if (isFast) {
            caughtUpIsNext = pace == Pace.PROMPT;
        } else {
            slowIsNext = pace == Pace.UNKNOWN;
        }
    }

    private Pace nextPace() {
        var fast = !has(Pace.PROMPT) || (caughtUpIsNext && has(Pace.CAUGHT_UP)) ? Pace.CAUGHT_UP : Pace.PROMPT;
        var other = !has(Pace.UNKNOWN) || (slowIsNext && has(Pace.SLOW)) ? Pace.SLOW : Pace.UNKNOWN;
        return !has(other) || (fastGoFirst && has(fast)) ? fast : other;
    }

    private Line line(Pace pace) {
        return Objects.requireNonNull(lines.get(pace));
    }
}

package dev.cetera.lab.failover;

import com.google.common.base.Throwables;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/// How often each expectation held on one side of a run. Thread-safe.
final class Outcomes {
    /// @param subject the client and path, or the process, of which something is expected
    record Key(String expectation, String subject) {
        static final Comparator<Key> ORDER =
                Comparator.comparing(Key::expectation).thenComparing(Key::subject);
    }

    /// @param error the reason for the first failure
    record Tally(int held, int total, String error) {
        /// Returns 0 for never, 1 for sometimes and 2 for always. Finer differences depend on a balancer's choices.
        int rank() {
            return held == total ? 2 : Math.min(held, 1);
        }

        Tally plus(Tally other) {
            return new Tally(held + other.held, total + other.total, error.isEmpty() ? other.error : error);
        }

        @Override
        public String toString() {
            return held + "/" + total + (error.isEmpty() ? "" : " (" + error + ")");
        }
    }

    interface Recorder {
        /// Counts one observation. `error` is used only if the expectation did not hold.
        void record(String expectation, boolean held, String error);
    }

    private final Map<Key, Tally> tallies = new ConcurrentSkipListMap<>(Key.ORDER);

    Recorder of(String subject) {
        return (expectation, held, error) -> tallies.merge(
                new Key(expectation, subject), held ? new Tally(1, 1, "") : new Tally(0, 1, error), Tally::plus);
    }

    /// Returns a sorted copy.
    Map<Key, Tally> tallies() {
        return new LinkedHashMap<>(tallies);
    }

    /// Returns one line that is not empty.
    static String describe(Throwable error) {
        var cause = Throwables.getRootCause(error);
        var message = cause.getMessage();
        return message == null || message.isBlank()
                ? cause.getClass().getSimpleName()
                : message.replaceAll("\\s+", " ");
    }
}

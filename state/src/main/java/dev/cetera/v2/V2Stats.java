package dev.cetera.v2;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicLongArray;

/// The operation counters of the v2 store. They are local to each member, but are still saved in snapshots.
/// Thread-safe.
@SuppressWarnings("EnumOrdinal") // an array index that never leaves this class
final class V2Stats {
    /// The counters, in the order in which they are saved.
    enum Counter {
        GETS_SUCCESS("getsSuccess"),
        GETS_FAIL("getsFail"),
        SETS_SUCCESS("setsSuccess"),
        SETS_FAIL("setsFail"),
        DELETE_SUCCESS("deleteSuccess"),
        DELETE_FAIL("deleteFail"),
        UPDATE_SUCCESS("updateSuccess"),
        UPDATE_FAIL("updateFail"),
        CREATE_SUCCESS("createSuccess"),
        CREATE_FAIL("createFail"),
        COMPARE_AND_SWAP_SUCCESS("compareAndSwapSuccess"),
        COMPARE_AND_SWAP_FAIL("compareAndSwapFail"),
        COMPARE_AND_DELETE_SUCCESS("compareAndDeleteSuccess"),
        COMPARE_AND_DELETE_FAIL("compareAndDeleteFail"),
        EXPIRE_COUNT("expireCount"),
        WATCHERS("watchers");

        final String text;

        Counter(String text) {
            this.text = text;
        }
    }

    private final AtomicLongArray counts = new AtomicLongArray(Counter.values().length);

    void count(V2Action action, V2Outcome outcome) {
        boolean success = !(outcome instanceof V2Outcome.Refused);
        increment(
                switch (action) {
                    case GET -> success ? Counter.GETS_SUCCESS : Counter.GETS_FAIL;
                    case SET -> success ? Counter.SETS_SUCCESS : Counter.SETS_FAIL;
                    case DELETE -> success ? Counter.DELETE_SUCCESS : Counter.DELETE_FAIL;
                    case UPDATE -> success ? Counter.UPDATE_SUCCESS : Counter.UPDATE_FAIL;
                    case CREATE -> success ? Counter.CREATE_SUCCESS : Counter.CREATE_FAIL;
                    case COMPARE_AND_SWAP -> success ? Counter.COMPARE_AND_SWAP_SUCCESS : Counter.COMPARE_AND_SWAP_FAIL;
                    case COMPARE_AND_DELETE ->
                        success ? Counter.COMPARE_AND_DELETE_SUCCESS : Counter.COMPARE_AND_DELETE_FAIL;
                    case EXPIRE -> Counter.EXPIRE_COUNT;
                });
    }

    private void increment(Counter counter) {
        counts.incrementAndGet(counter.ordinal());
    }

    long get(Counter counter) {
        return counts.get(counter.ordinal());
    }

    /// Sets a counter by its saved name, given in lowercase. Unknown names are ignored.
    void set(String name, long count) {
        for (var counter : Counter.values()) {
            if (counter.text.toLowerCase(Locale.ROOT).equals(name)) {
                counts.set(counter.ordinal(), count);
            }
        }
    }

    void replace(V2Stats other) {
        for (var counter : Counter.values()) {
            counts.set(counter.ordinal(), other.get(counter));
        }
    }
}

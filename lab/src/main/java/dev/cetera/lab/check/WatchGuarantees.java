package dev.cetera.lab.check;

import dev.cetera.lab.history.History;

/// Checks each stream of each watch against the linearization:
///
/// | guarantee | checker |
/// |---|---|
/// | created and canceled once | [WatchLifecycle] |
/// | unique | [WatchUnique] |
/// | ordered | [WatchOrdered] |
/// | filtered | [WatchFiltered] |
/// | events and `prev_kv` are exact | [WatchExact] |
/// | atomic | [WatchAtomic] |
/// | a compacted start revision cancels the watch | [WatchCompaction] |
/// | bookmarkable | [WatchBookmarkable] |
/// | reliable, resumable | [WatchReliable], reported as `WatchReliable` or `WatchResumable` |
///
/// Each stream resumes after the last revision that the client knew, so a guarantee that holds for every stream holds
/// for the whole watch.
public final class WatchGuarantees {
    private WatchGuarantees() {}

    /// Checks every watch of a history.
    ///
    /// @param linearization a decided linearization of the same history
    /// @throws Violation named after the violated guarantee
    public static void check(History history, Linearization linearization) {
        for (var watch : history.watches()) {
            for (int streamIndex = 0; streamIndex < watch.streams().size(); streamIndex++) {
                var expectedWatchStream = new ExpectedWatchStream(history, linearization, watch, streamIndex);
                WatchLifecycle.check(expectedWatchStream);
                WatchUnique.check(expectedWatchStream);
                WatchOrdered.check(expectedWatchStream);
                WatchFiltered.check(expectedWatchStream);
                WatchExact.check(expectedWatchStream);
                WatchAtomic.check(expectedWatchStream);
                WatchCompaction.check(expectedWatchStream);
                WatchBookmarkable.check(expectedWatchStream);
                WatchReliable.check(expectedWatchStream);
            }
        }
    }
}

package dev.cetera.lab.check;

import dev.cetera.lab.history.History;

/// The watch API's guarantees, each stream of each watch held against the story:
///
/// | guarantee | checker |
/// |---|---|
/// | created and cancelled once | [WatchLifecycle] |
/// | unique | [WatchUnique] |
/// | ordered | [WatchOrdered] |
/// | filtered | [WatchFiltered] |
/// | what it tells is what happened, with `prev_kv` | [WatchExact] |
/// | atomic | [WatchAtomic] |
/// | compacted beginnings are cancelled | [WatchCompaction] |
/// | bookmarkable | [WatchBookmarkable] |
/// | reliable, resumable | [WatchReliable], by the names `WatchReliable` and `WatchResumable` |
///
/// One stream after the other, each from behind the last revision that the client knew, is one watch; so what
/// holds for each from where it began holds for the watch.
public final class WatchGuarantees {
    private WatchGuarantees() {}

    /// Holds every watch of a history against what happened.
    ///
    /// @param linearization of the same history, decided
    /// @throws Violation by the name of the guarantee that is broken
    public static void check(History history, Linearization linearization) {
        for (var watch : history.watches()) {
            for (int number = 0; number < watch.legs().size(); number++) {
                var expectedWatchStream = new ExpectedWatchStream(history, linearization, watch, number);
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

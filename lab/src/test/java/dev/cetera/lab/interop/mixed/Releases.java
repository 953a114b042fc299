package dev.cetera.lab.interop.mixed;

import dev.cetera.lab.tier.Tier;
import java.util.List;

/// Selects what the tests of this package run, by two system properties.
///
/// `-Dcetera.releases=3.5,3.6` runs only the cases that start at those releases. `-Dcetera.matrix=full` runs every
/// variant at every release. The default is all releases, or the newest if the tier omits variants.
final class Releases {
    static final List<String> ALL = List.of("3.4", "3.5", "3.6", "3.7");

    private Releases() {}

    static List<String> selected() {
        return selected(ALL.getLast());
    }

    /// Returns the selected releases of a test that runs `forEachChange` if the tier omits variants.
    static List<String> selected(String forEachChange) {
        String property =
                System.getProperty("cetera.releases", Tier.runsAllVariants() ? String.join(",", ALL) : forEachChange);
        List<String> selected = List.of(property.split(",", -1));
        if (!ALL.containsAll(selected)) {
            throw new IllegalArgumentException("-Dcetera.releases=" + property + ": expected some of " + ALL);
        }
        return selected;
    }

    /// Returns the selected releases among `candidates`, which may be none.
    static List<String> selectedOf(String... candidates) {
        return selected().stream().filter(List.of(candidates)::contains).toList();
    }

    static boolean isFullMatrix() {
        return "full".equals(System.getProperty("cetera.matrix"));
    }

    static String previous(String release) {
        return ALL.get(ALL.indexOf(release) - 1);
    }

    static String next(String release) {
        return ALL.get(ALL.indexOf(release) + 1);
    }
}

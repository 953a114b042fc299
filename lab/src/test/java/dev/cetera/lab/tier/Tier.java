package dev.cetera.lab.tier;

/// The running tier.
public final class Tier {
    private Tier() {}

    /// False in `bin/test --interop`. The release tier runs the tests with the tag `variants` again, with all cases.
    public static boolean runsAllVariants() {
        return !"false".equals(System.getProperty("cetera.variants"));
    }
}

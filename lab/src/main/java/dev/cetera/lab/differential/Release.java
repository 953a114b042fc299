package dev.cetera.lab.differential;

import java.util.List;

/// A minor release of Go etcd. It is independent of the product's feature table, which is under test.
record Release(int minor) implements Comparable<Release> {
    static final Release V3_3 = new Release(3);
    static final Release V3_4 = new Release(4);
    static final Release V3_5 = new Release(5);
    static final Release V3_6 = new Release(6);
    static final Release V3_7 = new Release(7);
    static final List<Release> ALL = List.of(V3_3, V3_4, V3_5, V3_6, V3_7);

    static Release parse(String text) {
        return ALL.stream()
                .filter(release -> release.toString().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("release " + text + ": expected one of " + ALL));
    }

    boolean isBefore(Release other) {
        return minor < other.minor;
    }

    boolean isAtLeast(Release other) {
        return minor >= other.minor;
    }

    Release next() {
        return new Release(minor + 1);
    }

    Release previous() {
        return new Release(minor - 1);
    }

    @Override
    public int compareTo(Release other) {
        return Integer.compare(minor, other.minor);
    }

    @Override
    public String toString() {
        return "3." + minor;
    }
}

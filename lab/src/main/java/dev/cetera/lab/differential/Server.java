package dev.cetera.lab.differential;

import org.jspecify.annotations.Nullable;

/// The program that a member runs.
///
/// @param goRelease the release of Go etcd, or null for Cetera
record Server(@Nullable Release goRelease) {
    static final Server CETERA = new Server(null);

    private static final String GO_PREFIX = "etcd-";

    static Server parse(String text) {
        if (text.startsWith(GO_PREFIX)) {
            return new Server(Release.parse(text.substring(GO_PREFIX.length())));
        }
        if (!text.equals(CETERA.toString())) {
            throw new IllegalArgumentException("program " + text + ": expected cetera or etcd-RELEASE");
        }
        return CETERA;
    }

    boolean isCetera() {
        return goRelease == null;
    }

    @Override
    public String toString() {
        return goRelease == null ? "cetera" : GO_PREFIX + goRelease;
    }
}

package dev.cetera.ctl.backup;

/// Why a chain does not continue the one before it. The codes are stored in segment headers.
public enum Gap {
    NONE(0, "first chain"),
    COMPACTED(1, "the cluster compacted revisions that the backup had not received"),
    OTHER_CLUSTER(2, "the cluster ID changed"),
    REVISION_DECREASED(3, "the cluster's revision decreased"),
    OTHER_HISTORY(4, "the cluster's history differs from the recorded one"),
    MISSING_EVENTS(5, "the watch skipped events"),
    DAMAGED_LOG(6, "the newest log segment was damaged or missing");

    private final int code;
    private final String text;

    Gap(int code, String text) {
        this.code = code;
        this.text = text;
    }

    int code() {
        return code;
    }

    public String text() {
        return text;
    }
}

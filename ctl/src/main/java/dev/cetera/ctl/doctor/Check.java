package dev.cetera.ctl.doctor;

import java.util.Locale;

/// The doctor's checks. Scripts depend on their IDs, so a constant must never be renamed.
enum Check {
    NO_QUORUM,
    MEMBER_UNREACHABLE,
    MEMBER_NOT_STARTED,
    MEMBER_ISOLATED,
    MEMBER_LAGGING,
    MEMBER_LIST_MISMATCH,
    CLUSTER_ID_MISMATCH,
    HASH_MISMATCH,
    REVISION_MISMATCH,
    AUTH_REVISION_MISMATCH,
    ALARM_CORRUPT,
    ALARM_NOSPACE,
    QUOTA,
    FRAGMENTATION,
    NO_COMPACTION,
    SLOW_DISK,
    CERTIFICATE_EXPIRY,
    PATCH_BUGS,
    PATCH_MIX,
    UPGRADE_PATH,
    LEARNERS,
    V2_CONTENT,
    DOWNGRADE_ENABLED,
    NOT_CHECKED;

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

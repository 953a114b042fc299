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
    TARGET_FLAGS,
    DIRECTORY_DAMAGED,
    MEMBER_REMOVED,
    ZOMBIE_MEMBER,
    LEARNER_MISMATCH,
    STALE_MEMBER_ROW,
    V2_ENTRIES,
    NEWER_ENTRIES,
    NEWER_VERSION,
    MISSING_CONF_STATE,
    USERS_WITHOUT_OPTIONS,
    EMPTY_PERMISSIONS,
    LEASE_CHECKPOINTS,
    RECOVERY,
    NOT_CHECKED;

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

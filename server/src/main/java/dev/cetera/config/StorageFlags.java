package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Support.IGNORED;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.choice;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for the backend, the WAL and corruption checks. Stateless.
final class StorageFlags {
    private StorageFlags() {}

    static List<FlagSpec> storage() {
        return List.of(
                flag(
                        MemberSetting.BACKEND_BATCH_INTERVAL,
                        "0s",
                        SETTING,
                        "Longest time between backend commits; 0s selects the default."),
                flag(
                        MemberSetting.BACKEND_BATCH_LIMIT,
                        "0",
                        SETTING,
                        "Number of pending changes that starts a backend commit; 0 selects the default."),
                flag("backend-bbolt-freelist-type", STRING, "map", IGNORED, "Data structure of bbolt's free list."),
                flag(
                        MemberSetting.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES,
                        "0",
                        SETTING,
                        "Free space in the backend, in MiB, from which it is defragmented at startup; 0 disables this."),
                flag(
                        MemberSetting.COMPACTION_BATCH_LIMIT,
                        "0",
                        SETTING,
                        "Maximum number of revisions in one compaction batch; 0 selects the default."),
                flag(
                        MemberSetting.COMPACTION_SLEEP_INTERVAL,
                        "0s",
                        SETTING,
                        "Pause between compaction batches; 0s selects the default."),
                flag(
                        MemberSetting.SNAPSHOT_CATCHUP_ENTRIES,
                        "5000",
                        SETTING,
                        "Number of entries retained after a snapshot for slow followers."),
                flag(MemberSetting.MEMORY_MLOCK, "false", SETTING, "Lock the backend file in memory."),
                flag(
                        MemberSetting.CORRUPT_CHECK_TIME,
                        "0s",
                        SERVED,
                        "Interval between the leader's corruption checks; 0s disables them."),
                flag(
                        MemberSetting.COMPACT_HASH_CHECK_TIME,
                        "1m0s",
                        SETTING,
                        "Interval between the leader's comparisons of compaction hashes, with the gate CompactHashCheck."),
                choice(
                        MemberSetting.V2_DEPRECATION,
                        "not-yet",
                        SETTING,
                        "Stage of the removal of the v2 store",
                        "not-yet",
                        "write-only",
                        "write-only-skip-check",
                        "write-only-drop-data",
                        "gone"),
                flag("next-cluster-version-compatible", BOOL, "false", IGNORED, "Let etcd 3.4 run in a 3.5 cluster."));
    }

    static List<FlagSpec> unsafe() {
        return List.of(
                flag(
                        MemberSetting.FORCE_NEW_CLUSTER,
                        "false",
                        SERVED,
                        "Remove all other members and restart as a cluster of one; ignored if repeated while a quorum responds."),
                flag(
                        MemberSetting.UNSAFE_NO_FSYNC,
                        "false",
                        SETTING,
                        "Never sync files to disk. A power loss or kernel crash loses or corrupts data."));
    }
}

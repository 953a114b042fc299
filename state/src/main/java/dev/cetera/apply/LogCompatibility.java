package dev.cetera.apply;

import dev.cetera.cluster.Members;
import dev.cetera.entry.EntryPayload;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import org.jspecify.annotations.Nullable;

/// Tracks whether etcd of the current cluster version could replay the log since the last snapshot.
///
/// etcd crashes on entries of other releases, even those that its backend already contains. Such entries precede every
/// change of the cluster version, and requests that were in flight during the change follow it. A snapshot must cover
/// them all.
///
/// Confined to the applier.
final class LogCompatibility {
    /// The last cluster version in the snapshot or the entries after it.
    private @Nullable Version version;

    private boolean versionChanged;
    private boolean hasV2Request;
    private boolean hasV3MembershipRequest;
    private boolean hasCheckpoint;
    private boolean hasLearner;
    private boolean hasReleaseDependentEntry;

    LogCompatibility(@Nullable Version snapshotVersion) {
        this.version = snapshotVersion;
    }

    /// Must be called for every normal entry after the snapshot, including skipped ones.
    void record(EntryPayload payload) {
        if (payload instanceof EntryPayload.V2) {
            hasV2Request = true;
            recordVersion(Members.versionSetBy(payload));
        } else if (payload instanceof EntryPayload.V3(var request)) {
            hasCheckpoint |= request.hasLeaseCheckpoint();
            if (Members.isMembershipRequest(request)) {
                hasV3MembershipRequest |= !request.hasV2();
                // etcd would ignore the precondition and apply a version change that was rejected here.
                versionChanged |= Members.isConditionalVersionSet(payload);
                recordVersion(Members.versionSetBy(payload));
            }
        }
    }

    /// Returns the cluster version at the last recorded entry.
    @Nullable
    Version version() {
        return version;
    }

    void recordLearner() {
        hasLearner = true;
    }

    /// Records an entry whose effect depended on the release of the etcd members, which may be gone by the time
    /// another member replays the log.
    void recordReleaseDependent() {
        hasReleaseDependentEntry = true;
    }

    private void recordVersion(@Nullable Version next) {
        if (next != null) {
            versionChanged |= version != null && VersionPolicy.changesLogFormat(version, next);
            version = next;
        }
    }

    boolean needsSnapshot(@Nullable Version current) {
        recordVersion(current);
        if (versionChanged || hasReleaseDependentEntry) {
            return true;
        }
        if (!VersionPolicy.isDecided(current)) {
            return false;
        }
        return (hasV2Request && Feature.V3_MEMBERSHIP_ENTRIES.in(current))
                || (hasV3MembershipRequest && !Feature.READS_V3_MEMBERSHIP_ENTRIES.in(current))
                || (hasCheckpoint && !Feature.LEASE_CHECKPOINTS.in(current))
                || (hasLearner && !Feature.LEARNERS.in(current));
    }
}

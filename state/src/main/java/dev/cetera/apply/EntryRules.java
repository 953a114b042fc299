package dev.cetera.apply;

import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Determines the apply rules for one entry at a time. An etcd member applies entries by the rules of its own release,
/// regardless of the cluster version, so the [ReleaseSource] is consulted for a feature on which the possible releases
/// disagree.
///
/// Confined to the applier.
final class EntryRules implements ApplyRules {
    /// Aborts an entry whose rules are not known yet. The entry has changed nothing.
    static final class UnknownReleaseException extends RuntimeException {
        private static final long serialVersionUID = 1;

        final Feature feature;

        UnknownReleaseException(Feature feature) {
            super(feature.name(), null, false, false);
            this.feature = feature;
        }
    }

    private final Supplier<@Nullable Version> clusterVersion;
    private ReleaseSource source = ReleaseSource.CLUSTER_VERSION;
    private long requestId;

    /// The release for the current entry; null until a feature check needs it.
    private @Nullable Version release;

    private boolean hasDeviated;

    /// @param clusterVersion the cluster version at the entry being applied
    EntryRules(Supplier<@Nullable Version> clusterVersion) {
        this.clusterVersion = clusterVersion;
    }

    void beginEntry(ReleaseSource entrySource) {
        source = entrySource;
        release = null;
        hasDeviated = false;
    }

    void setRequestId(long id) {
        requestId = id;
    }

    @Override
    public boolean has(Feature feature) {
        var fallback = Releases.appliedAt(clusterVersion.get());
        if (Releases.allAgreeOn(feature, clusterVersion.get())) {
            return feature.in(fallback);
        }
        if (release == null) {
            release = source.releaseFor(requestId, fallback);
        }
        if (release == null) {
            throw new UnknownReleaseException(feature);
        }
        hasDeviated |= feature.in(release) != feature.in(fallback);
        return feature.in(release);
    }

    /// Returns whether the current entry would have had a different effect under the cluster version alone.
    boolean hasDeviated() {
        return hasDeviated;
    }
}

package dev.cetera.apply;

import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides the rules for one entry at a time. etcd members apply an entry by their own release, whatever the cluster
/// version is, so a feature on which the possible releases disagree needs the [ReleaseSource].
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

    private final Supplier<@Nullable Version> cluster;
    private ReleaseSource source = ReleaseSource.CLUSTER_VERSION;
    private long requestId;

    /// The release for the current entry, once a feature has needed it.
    private @Nullable Version release;

    private boolean deviated;

    /// @param cluster the cluster version at the entry being applied
    EntryRules(Supplier<@Nullable Version> cluster) {
        this.cluster = cluster;
    }

    void beginEntry(ReleaseSource entrySource) {
        source = entrySource;
        release = null;
        deviated = false;
    }

    void proposedAs(long id) {
        requestId = id;
    }

    @Override
    public boolean has(Feature feature) {
        var fallback = Releases.applying(cluster.get());
        if (Releases.agreeOn(feature, cluster.get())) {
            return feature.in(fallback);
        }
        if (release == null) {
            release = source.releaseFor(requestId, fallback);
        }
        if (release == null) {
            throw new UnknownReleaseException(feature);
        }
        deviated |= feature.in(release) != feature.in(fallback);
        return feature.in(release);
    }

    /// Whether the cluster version alone would have given the current entry another effect.
    boolean deviated() {
        return deviated;
    }
}

package dev.cetera.config;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;

/// The defaults that etcd changed after 3.3. Immutable.
///
/// [Config] holds the defaults of 3.3, because the release is unknown when it is created. Each method takes the
/// configured value, and replaces it only if it is that default and its flag was not given.
///
/// @param release the release that the member presents
public record ReleaseDefaults(Settings settings, Version release) {
    private static final long SNAPSHOT_COUNT = 100_000;
    private static final long SMALL_SNAPSHOT_COUNT = 10_000;

    public boolean preVote(boolean configured) {
        return configured || usesDefaultOf(Feature.PRE_VOTE_BY_DEFAULT, MemberSetting.PRE_VOTE);
    }

    public long snapshotCount(long configured) {
        return configured == SNAPSHOT_COUNT && usesDefaultOf(Feature.SMALL_SNAPSHOT_COUNT, MemberSetting.SNAPSHOT_COUNT)
                ? SMALL_SNAPSHOT_COUNT
                : configured;
    }

    /// Returns the duration above which a unary RPC is logged, or [Long#MAX_VALUE] if none is logged.
    public long slowCallNanos() {
        var flag = MemberSetting.WARNING_UNARY_REQUEST_DURATION;
        return settings.isSet(flag) || Feature.SLOW_CALL_WARNING.in(release)
                ? settings.positiveNanos(flag)
                : Long.MAX_VALUE;
    }

    private boolean usesDefaultOf(Feature feature, Setting<?> flag) {
        return feature.in(release) && !settings.isSet(flag);
    }
}

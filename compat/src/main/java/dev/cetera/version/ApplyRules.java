package dev.cetera.version;

/// The rules by which the current log entry is applied.
///
/// A query may have to wait for the releases of other members, and then aborts the entry with an unchecked exception.
/// Callers therefore query a feature only where it decides the entry's effect, and before they change any state.
@FunctionalInterface
public interface ApplyRules {
    boolean has(Feature feature);

    /// Returns the rules of one release.
    static ApplyRules of(Version release) {
        return feature -> feature.in(release);
    }
}

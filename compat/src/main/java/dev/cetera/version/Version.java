package dev.cetera.version;

import java.util.Arrays;
import java.util.Comparator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// An etcd version: the release of a member, such as `3.3.27`, or the version of a cluster, such as `3.3.0`.
/// Immutable.
///
/// Versions can be ordered only inside this package. Other code uses [Feature] and [VersionPolicy].
public record Version(int major, int minor, int patch) {
    /// Every program uses this at its start, and the AOT cache omits the lambdas of `Comparator`'s factories.
    static final Comparator<Version> ORDER =
            (a, b) -> Arrays.compare(new int[] {a.major, a.minor, a.patch}, new int[] {b.major, b.minor, b.patch});

    private static final Pattern PATTERN = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})(?:[-+].*)?");

    /// Parses `major.minor.patch` and drops a suffix such as `-rc.0`.
    ///
    /// @return null if the text has another form
    public static @Nullable Version parse(String text) {
        var match = PATTERN.matcher(text);
        return match.matches()
                ? new Version(
                        Integer.parseInt(match.group(1)),
                        Integer.parseInt(match.group(2)),
                        Integer.parseInt(match.group(3)))
                : null;
    }

    /// Returns all three parts, such as `3.3.0`.
    public String text() {
        return major + "." + minor + "." + patch;
    }

    /// Returns the major and minor version, such as `3.3`. Log messages show a cluster version in this form.
    public String shortText() {
        return major + "." + minor;
    }

    /// Returns the version of a cluster whose members all run this release: `3.3.0` for `3.3.27`.
    public Version withoutPatch() {
        return new Version(major, minor, 0);
    }

    boolean isBefore(Version other) {
        return ORDER.compare(this, other) < 0;
    }

    @Override
    public String toString() {
        return text();
    }
}

package dev.cetera.node.release;

import dev.cetera.cluster.MemberId;
import dev.cetera.version.PatchDifferences;
import dev.cetera.version.Version;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Warns once about each member whose patch release applies some entries differently, and again only when the
/// member's release or differences change. Guarded by its own lock.
final class PatchReleaseWarnings {
    private final Consumer<String> log;
    private final Map<Long, String> lastWarnings = new HashMap<>();

    PatchReleaseWarnings(Consumer<String> log) {
        this.log = log;
    }

    /// Logs the warnings that are new.
    ///
    /// @param releases the releases of all current members
    synchronized void check(List<VersionMonitor.Release> releases, @Nullable Version clusterVersion) {
        lastWarnings
                .keySet()
                .retainAll(releases.stream().map(VersionMonitor.Release::member).toList());
        for (var release : releases) {
            var text = release.text();
            var version = text == null ? null : Version.parse(text);
            var differences = version == null ? List.<String>of() : PatchDifferences.of(version, clusterVersion);
            if (differences.isEmpty()) {
                continue;
            }
            var warning = "member " + MemberId.text(release.member()) + " runs etcd " + text + ", which "
                    + String.join("; ", differences)
                    + ". Its data can diverge from that of other members; upgrade it to the last patch release";
            if (!warning.equals(lastWarnings.put(release.member(), warning))) {
                log.accept(warning);
            }
        }
    }
}

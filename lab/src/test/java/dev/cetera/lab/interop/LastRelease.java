package dev.cetera.lab.interop;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// A built checkout of the last released commit.
public record LastRelease(Path checkout) {
    public static final String COMMIT = "9916b65f";
    /// The version that `bin/package` gives its chart and its image.
    public static final String VERSION = "0.1.0-SNAPSHOT";

    /// Builds the commit from the repository's history, unless the property `cetera.released` names a built checkout.
    public static LastRelease build(Path parent) throws IOException, InterruptedException {
        var given = System.getProperty("cetera.released");
        if (given != null) {
            return new LastRelease(Path.of(given));
        }
        var release = new LastRelease(Files.createDirectory(parent.resolve(COMMIT)));
        var script = "git -C \"$0\" archive $1 | tar --extract; bin/cetera --version";
        var build = new ProcessBuilder("sh", "-ec", script, Program.repository().toString(), COMMIT);
        build.environment().remove("CETERA_BUILD");
        build.environment().putAll(release.member().environment());
        var _ = Namespaces.run(build.directory(release.checkout.toFile()).redirectErrorStream(true));
        return release;
    }

    public Program member() {
        // The option omits the AOT training.
        return new Program(
                COMMIT,
                List.of(checkout.resolve("bin/cetera").toString()),
                Map.of("CETERA_JAVA_OPTS", "-Xshare:auto -XX:TieredStopAtLevel=1"));
    }

    public Path chart() {
        return checkout.resolve("packaging/helm/cetera");
    }
}

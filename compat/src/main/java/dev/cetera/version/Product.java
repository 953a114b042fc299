package dev.cetera.version;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Properties;

/// Identifies this build of Cetera, as opposed to the etcd release that it presents. Stateless.
public final class Product {
    /// The environment variable in which a package's launcher passes the name it was invoked as, such as `etcdctl`.
    public static final String PROGRAM_VARIABLE = "CETERA_PROGRAM";

    /// The environment variable that is `true` for a member under the systemd drop-in `use-cetera.conf`.
    public static final String DROP_IN_VARIABLE = "CETERA_DROP_IN";

    /// How the launcher's refusal to bootstrap begins. `ceteractl service` looks for it in a unit's journal.
    public static final String BOOTSTRAP_REFUSAL = "refusing to bootstrap an empty cluster";

    /// The resource that Maven writes into every jar.
    private static final String BUILD_PROPERTIES = "/META-INF/maven/dev.cetera/cetera-compat/pom.properties";

    /// The resource that the build writes into the launcher's jar.
    private static final String COMMIT_PROPERTIES = "/META-INF/cetera-commit.properties";

    private Product() {}

    /// Returns the last line of `--version`.
    public static String versionLine() {
        return "Cetera Version: " + version();
    }

    /// Returns Cetera's own version, or `unknown` if the classes were not loaded from a jar.
    public static String version() {
        return read(BUILD_PROPERTIES).getProperty("version", "unknown");
    }

    /// Returns the commit of the server program, as `bin/commit.sh` printed it during the build. That is `Not
    /// provided` after a build without Git, and in a program without the launcher's jar.
    public static String commit() {
        var commit = knownCommit();
        return commit.isEmpty() ? "Not provided" : commit;
    }

    /// Like [#commit], but empty if the commit is not provided.
    public static String knownCommit() {
        return read(COMMIT_PROPERTIES).getProperty("commit", "");
    }

    private static Properties read(String resource) {
        var properties = new Properties();
        try (var in = Product.class.getResourceAsStream(resource)) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties;
    }
}

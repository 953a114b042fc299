package dev.cetera.launcher;

import dev.cetera.config.Clustering;
import dev.cetera.config.Config;
import dev.cetera.config.IgnoredDirectory;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.IoErrors;
import dev.cetera.embed.Standalone;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.version.Product;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Detects that a member is about to bootstrap a cluster only because it lacks the settings of an existing one. Clients
/// would take that empty cluster for theirs. Immutable.
///
/// @param ignoredDirectories those that the settings name without effect
/// @param checksHost whether to examine the files of the host packages
/// @param isUnderDropIn whether the member runs in place of etcd, under `use-cetera.conf`
/// @param root the root of the file system that has these files
record BootstrapGuard(List<IgnoredDirectory> ignoredDirectories, boolean checksHost, boolean isUnderDropIn, Path root) {
    /// The variable by which `cetera.service` enables the checks of the host.
    static final String HOST_VARIABLE = "CETERA_CHECK_HOST";

    private static final String SETTINGS = "etc/default/cetera";
    private static final String STATE_DIRECTORY = "var/lib/cetera";
    private static final String UNITS = "etc/systemd/system";
    private static final String WRITABLE_PATHS = "ReadWritePaths=";
    private static final Pattern ABSOLUTE_PATH = Pattern.compile("/+([^\\s\"']*)");
    private static final String ETCD_CLIENT_PORT = "2379";

    /// The levels below a writable directory of the service that are searched for data directories.
    private static final int SEARCH_DEPTH = 3;

    static BootstrapGuard of(List<IgnoredDirectory> ignoredDirectories, Map<String, String> environment) {
        return new BootstrapGuard(
                ignoredDirectories,
                "true".equals(environment.get(HOST_VARIABLE)),
                "true".equals(environment.get(Product.DROP_IN_VARIABLE)),
                Path.of("/"));
    }

    /// Decides whether the member may bootstrap a cluster. One that restarts or has the state `existing` is never
    /// refused.
    BootstrapPermission check(Config config) {
        if ((ignoredDirectories.isEmpty() && !checksHost && !isUnderDropIn)
                || config.clustering().beginning() == Clustering.Beginning.JOIN
                || !Standalone.isNew(config)) {
            return Standalone.checkBootstrap(config);
        }
        return ignoredDirectories.stream()
                .flatMap(ignored -> checkIgnored(ignored, config).stream())
                .findFirst()
                .or(() -> checkDropIn(config))
                .or(() -> checkHost(config))
                .<BootstrapPermission>map(
                        reason -> new BootstrapPermission.Refused(Product.BOOTSTRAP_REFUSAL + ": " + reason))
                .orElseGet(() -> Standalone.checkBootstrap(config));
    }

    /// A unit that ran etcd has data. If it finds none, a disk is missing or was emptied.
    private Optional<String> checkDropIn(Config config) {
        if (!isUnderDropIn || config.settings().isSet(MemberSetting.INITIAL_CLUSTER_RELEASE)) {
            return Optional.empty();
        }
        var walDir = config.walDir();
        var directory = Path.of(walDir == null || walDir.isEmpty() ? config.dataDir() : walDir);
        return Optional.of("this unit was moved from etcd, and " + directory.toAbsolutePath()
                + " holds no member. Find its data: mount the disk, or correct the unit's directories. For a new"
                + " cluster, set ETCD_INITIAL_CLUSTER_RELEASE to etcd's release, such as 3.5, for one start, and"
                + " remove it afterwards");
    }

    private static Optional<String> checkIgnored(IgnoredDirectory ignored, Config config) {
        var dir = Path.of(ignored.path());
        try {
            return findMember(dir, Path.of(config.dataDir()), Files::isReadable, 0)
                                    .isPresent()
                            || hasWal(dir)
                    ? Optional.of(dir + " holds a member, but " + ignored.cause() + ". This member would use "
                            + config.dataDir() + "; " + ignored.remedy())
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // this user cannot have run a member there
        }
    }

    private Optional<String> checkHost(Config config) {
        if (!checksHost) {
            return Optional.empty();
        }
        return checkSavedSettings()
                .or(() -> checkDirectories(config))
                .or(() -> checkEtcdUnit(config))
                .map(reason ->
                        reason + ". For a new cluster, set " + HOST_VARIABLE + "=false in " + root.resolve(SETTINGS));
    }

    private Optional<String> checkSavedSettings() {
        var saved = root.resolve(SETTINGS + ".rpmsave");
        return Files.exists(saved)
                ? Optional.of(saved + " has the settings of an earlier installation; move it back to "
                        + root.resolve(SETTINGS))
                : Optional.empty();
    }

    private Optional<String> checkDirectories(Config config) {
        var own = Path.of(config.dataDir());
        try {
            // Only root can read lost+found, which a mounted volume has.
            var found =
                    findMember(root.resolve(STATE_DIRECTORY), own, dir -> !dir.endsWith("lost+found"), SEARCH_DEPTH);
            for (var path : writablePaths()) {
                // These may be shared with other users.
                found = found.isPresent() ? found : findMember(path, own, Files::isReadable, SEARCH_DEPTH);
            }
            return found.map(dataDir -> dataDir + " holds a member; unless it was set aside on purpose, restore its"
                    + " settings, with ETCD_DATA_DIR=" + dataDir);
        } catch (IOException e) {
            return Optional.of("a directory that may hold a member cannot be read (" + IoErrors.describe(e)
                    + "); make it readable for the service");
        }
    }

    /// Returns the paths that the service's drop-ins make writable. Unlike its settings, they outlast a purge.
    private List<Path> writablePaths() throws IOException {
        var paths = new ArrayList<Path>();
        var dropIns = root.resolve(UNITS).resolve("cetera.service.d");
        for (var file : Files.isReadable(dropIns) ? list(dropIns) : List.<Path>of()) {
            if (file.toString().endsWith(".conf") && Files.isReadable(file)) {
                new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                        .lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith(WRITABLE_PATHS))
                        .flatMap(line -> ABSOLUTE_PATH.matcher(line).results())
                        .forEach(path -> paths.add(root.resolve(path.group(1))));
            }
        }
        return paths;
    }

    /// The service would get the port as soon as etcd stops, also if that is only to replace it.
    private Optional<String> checkEtcdUnit(Config config) {
        var unit = root.resolve(UNITS).resolve("etcd.service");
        // A masked unit is a link to /dev/null.
        boolean isMasked = Files.exists(unit) && !Files.isRegularFile(unit);
        boolean isEnabled = !isMasked && Files.exists(unit.resolveSibling("multi-user.target.wants/etcd.service"));
        return isEnabled
                        && config.addresses().listenClient().stream()
                                .anyMatch(url -> url.port().equals(ETCD_CLIENT_PORT))
                ? Optional.of("etcd.service is enabled, and this member would take its port " + ETCD_CLIENT_PORT
                        + "; to keep etcd's data, disable cetera.service and run 'ceteractl service take-over',"
                        + " or else disable etcd.service")
                : Optional.empty();
    }

    /// Returns a data directory at or below `dir` that holds a member. A failed first start can leave a backend in
    /// `own`, so that one is excluded.
    private static Optional<Path> findMember(Path dir, Path own, Predicate<Path> isSearched, int depth)
            throws IOException {
        if (!Files.isDirectory(dir) || !isSearched.test(dir)) {
            return Optional.empty();
        }
        if (holdsMember(dir) && !(Files.exists(own) && Files.isSameFile(dir, own))) {
            return Optional.of(dir);
        }
        for (var child : depth == 0 ? List.<Path>of() : list(dir)) {
            var found = findMember(child, own, isSearched, depth - 1);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static boolean holdsMember(Path dataDir) throws IOException {
        var snapDir = dataDir.resolve("member/snap");
        return hasWal(dataDir.resolve("member/wal")) || list(snapDir).contains(snapDir.resolve("db"));
    }

    private static boolean hasWal(Path walDir) throws IOException {
        return list(walDir).stream().anyMatch(file -> file.toString().endsWith(".wal"));
    }

    /// Returns the sorted entries of a directory, or none if it does not exist.
    private static List<Path> list(Path dir) throws IOException {
        try (var entries = Files.list(dir)) {
            return entries.sorted().toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }
}

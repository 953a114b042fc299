package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.migrate.Migration;
import dev.cetera.ctl.migrate.StorageVersionMigration;
import dev.cetera.ctl.migrate.V2StoreLoader;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Exec;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoStrconv;
import dev.cetera.v2.V2Node;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The `migrate` command, which works on the data directory of a stopped member. It converts v2 keys to v3 keys, as
/// etcdctl 3.3 does, or with `--target-version` changes the storage version, as etcdutl does.
public final class MigrateCommand {
    public static final Command<Session> MIGRATE = Command.of(
            "migrate",
            "Converts a stopped member's v2 keys to v3 keys, or changes its storage version",
            MigrateCommand::run,
            Flag.text(
                    "target-version", "", "change the storage version to this X.Y, at least 3.5, and convert no keys"),
            Flag.bool("force", false, "set --target-version even if the checks fail"),
            DefragCommand.LOCK_TIMEOUT,
            Flag.bool("no-ttl", false, "skip keys that have a TTL"),
            Flag.text("data-dir", "", "the member's data directory"),
            Flag.text("wal-dir", "", "the member's WAL directory"),
            Flag.text("transformer", "", "program that converts each key, instead of the default conversion"));

    private MigrateCommand() {}

    private static void run(Session session) throws CommandException, InterruptedException {
        SurplusArguments.reject(session.line(), 0);
        var flags = session.flags();
        if (flags.isSet("target-version")) {
            changeStorageVersion(session);
            return;
        }
        session.require(!flags.isTrue("force"), "--force requires --target-version");
        var transformer = flags.text("transformer");
        if (transformer.isEmpty()) {
            session.println("using default transformer");
        }
        var memberDirectory = Path.of(flags.text("data-dir")).resolve("member");
        var snapDirectory = memberDirectory.resolve("snap");
        var walDirectory =
                flags.text("wal-dir").isEmpty() ? memberDirectory.resolve("wal") : Path.of(flags.text("wal-dir"));
        try {
            for (var directory : List.of(snapDirectory, walDirectory)) {
                if (!Files.isDirectory(directory)) {
                    throw new IOException("open " + directory + ": no such file or directory");
                }
            }
            if (loadV2Store(snapDirectory, walDirectory).isEmpty()) {
                session.println("no v2 keys to migrate");
                return;
            }
            write(session, snapDirectory, walDirectory, transformer);
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        session.println("finished transforming keys");
    }

    private static void changeStorageVersion(Session session) throws CommandException, InterruptedException {
        var flags = session.flags();
        session.require(!flags.text("data-dir").isEmpty(), "required flag(s) \"data-dir\" not set");
        session.require(
                !flags.isTrue("no-ttl") && flags.text("transformer").isEmpty(),
                "--no-ttl and --transformer cannot be used with --target-version");
        Version target;
        try {
            target = StorageVersionMigration.parseTarget(flags.text("target-version"));
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
        try {
            var database = DefragCommand.backendPath(flags.text("data-dir"));
            var hint = "waiting for etcd to close and release its lock on " + GoStrconv.quote(database.toString());
            try (var backend = DefragCommand.openWhenUnlocked(session, database, hint)) {
                var migration = new StorageVersionMigration(backend, target);
                if (migration.current().equals(target)) {
                    session.log("storage version up-to-date" + versionField(target));
                    return;
                }
                var obstacle = migration.obstacle(V2StoreCheckCommand.readLog(flags));
                if (obstacle.isPresent()) {
                    if (!flags.isTrue("force")) {
                        throw new CommandException(ExitCode.ERROR, obstacle.get());
                    }
                    session.log("forcing the storage version despite: " + obstacle.get());
                }
                migration.apply();
                session.log("updated storage version to " + target.shortText());
                if (obstacle.isPresent()) {
                    session.log("forcefully set storage version" + versionField(target));
                }
            }
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private static V2StoreLoader loadV2Store(Path snapDirectory, Path walDirectory) throws IOException {
        var nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        return V2StoreLoader.read(Disk.real(), snapDirectory, walDirectory, nowNanos);
    }

    private static void write(Session session, Path snapDirectory, Path walDirectory, String transformer)
            throws CommandException, IOException, InterruptedException {
        var database = snapDirectory.resolve("db");
        var hint = "waiting for etcd to close and release its lock on " + GoStrconv.quote(database.toString());
        try (var backend = DefragCommand.openWhenUnlocked(session, database, hint)) {
            // Reread the WAL, because a member may have appended to it for as long as it held the backend's lock.
            var v2Store = loadV2Store(snapDirectory, walDirectory);
            if (v2Store.lastV3Index() > backend.consistentIndex()) {
                throw new CommandException(
                        ExitCode.ERROR,
                        "the WAL has v3 requests that are not yet applied to the backend; start the member and shut it down cleanly first");
            }
            var nodes = v2Store.nodes();
            if (session.flags().isTrue("no-ttl")) {
                nodes = nodes.stream().filter(node -> node.ttlSeconds() == 0).toList();
            }
            transform(session, new Migration(backend, v2Store.index()), nodes, transformer);
        }
    }

    private static void transform(Session session, Migration migration, List<V2Node> nodes, String transformer)
            throws IOException, InterruptedException {
        if (transformer.isEmpty()) {
            migration.migrateUnchanged(nodes);
            return;
        }
        var program = Exec.builder(List.of(transformer))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            migration.migrateWithTransformer(program, nodes);
        } catch (IOException e) {
            session.println("failed to transform keys");
            throw e;
        }
    }

    /// Formats a version as a field of etcdutl's log.
    private static String versionField(Version version) {
        return "\t{\"storage-version\": \"" + version.shortText() + "\"}";
    }
}

package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.migrate.Migration;
import dev.cetera.ctl.migrate.V2StoreLoader;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoStrconv;
import dev.cetera.v2.V2Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The `migrate` command, which converts v2 keys to v3 keys in the data directory of a stopped member.
public final class MigrateCommand {
    public static final Command<Session> MIGRATE = Command.of(
            "migrate",
            "Converts a stopped member's v2 keys to v3 keys",
            MigrateCommand::run,
            Flag.bool("no-ttl", false, "skip keys that have a TTL"),
            Flag.text("data-dir", "", "the member's data directory"),
            Flag.text("wal-dir", "", "the member's WAL directory"),
            Flag.text("transformer", "", "program that converts each key, instead of the default conversion"));

    private MigrateCommand() {}

    private static void run(Session session) throws CommandException, InterruptedException {
        var flags = session.flags();
        var transformer = flags.text("transformer");
        if (transformer.isEmpty()) {
            session.say("using default transformer");
        }
        var member = Path.of(flags.text("data-dir")).resolve("member");
        var snap = member.resolve("snap");
        var wal = flags.text("wal-dir").isEmpty() ? member.resolve("wal") : Path.of(flags.text("wal-dir"));
        try {
            for (var directory : List.of(snap, wal)) {
                if (!Files.isDirectory(directory)) {
                    throw new IOException("open " + directory + ": no such file or directory");
                }
            }
            if (tree(snap, wal).isEmpty()) {
                session.say("no v2 keys to migrate");
                return;
            }
            write(session, snap, wal, transformer);
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        session.say("finished transforming keys");
    }

    private static V2StoreLoader tree(Path snap, Path wal) throws IOException {
        var now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        return V2StoreLoader.read(Disk.real(), snap, wal, now);
    }

    private static void write(Session session, Path snap, Path wal, String transformer)
            throws CommandException, IOException, InterruptedException {
        var database = snap.resolve("db");
        var hint = "waiting for etcd to close and release its lock on " + GoStrconv.quote(database.toString());
        try (var backend = DefragCommand.unlocked(session, database, hint)) {
            // Only now is the log complete: a member may have written to it for as long as it had the database.
            var tree = tree(snap, wal);
            if (tree.lastV3Index() > backend.consistentIndex()) {
                throw new CommandException(
                        ExitCode.ERROR,
                        "the WAL has v3 requests that are not yet applied to the backend; start the member and shut it down cleanly first");
            }
            var nodes = tree.nodes();
            if (session.flags().is("no-ttl")) {
                nodes = nodes.stream().filter(node -> node.ttlSeconds() == 0).toList();
            }
            transform(session, new Migration(backend, tree.index()), nodes, transformer);
        }
    }

    private static void transform(Session session, Migration migration, List<V2Node> nodes, String transformer)
            throws IOException, InterruptedException {
        if (transformer.isEmpty()) {
            migration.asTheyAre(nodes);
            return;
        }
        var program = new ProcessBuilder(transformer)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            migration.madeBy(program, nodes);
        } catch (IOException e) {
            session.say("failed to transform keys");
            throw e;
        }
    }
}

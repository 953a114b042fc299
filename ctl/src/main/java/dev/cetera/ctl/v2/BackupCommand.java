package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.migrate.V2Backup;
import dev.cetera.ctl.snapshot.RestoreDirectories;
import dev.cetera.disk.Disk;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.golang.GoStrconv;
import dev.cetera.paths.NewPaths;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// `backup`: makes a data directory for a new cluster of one from a member's files. Stateless.
final class BackupCommand {
    private static final Duration LOCK_RETRY = Duration.ofMillis(100);

    static final Command<V2Session> COMMAND = Command.of(
            "backup",
            "copy a member's v2 data into a new data directory",
            BackupCommand::run,
            Flag.text("data-dir", "", "the member's data directory"),
            Flag.text("wal-dir", "", "the member's WAL directory, if it is elsewhere"),
            Flag.text("backup-dir", "", "the data directory to create"),
            Flag.text("backup-wal-dir", "", "the WAL directory to create, if it is to be elsewhere"),
            Flag.bool("with-v3", false, "include the v3 data; waits until the member has stopped"));

    private BackupCommand() {}

    private static void run(V2Session session) throws IOException, InterruptedException {
        session.rejectSurplusArguments(0);
        var disk = Disk.real();
        var source = Path.of(session.flags().text("data-dir"));
        var target = Path.of(session.flags().text("backup-dir"));
        var targetWal = wal(session, "backup-wal-dir", target);
        NewPaths.check("--backup-dir", target);
        NewPaths.check("--backup-wal-dir", targetWal);
        for (var directory : List.of(target.resolve("member"), targetWal)) {
            if (!RestoreDirectories.isAbsentOrEmpty(directory)) {
                throw new IOException("expected " + GoStrconv.quote(directory.toString()) + " to be empty");
            }
        }
        var snap = source.resolve("member/snap");
        var backup = new V2Backup(disk, snap, wal(session, "wal-dir", source));
        try (var directories = new RestoreDirectories(disk, target, targetWal)) {
            if (session.flags().isTrue("with-v3")) {
                try (var _ = lock(session, disk, snap.resolve("db"))) {
                    directories.create();
                    backup.writeWithV3(directories.snap(), directories.wal());
                }
            } else {
                directories.create();
                backup.write(directories.snap(), directories.wal());
            }
            directories.publish();
        }
    }

    private static Path wal(V2Session session, String flag, Path dataDirectory) {
        var flagValue = session.flags().text(flag);
        return flagValue.isEmpty() ? dataDirectory.resolve("member/wal") : Path.of(flagValue);
    }

    /// Takes the backend's lock, which a running member holds, without changing the file.
    private static Closeable lock(V2Session session, Disk disk, Path backend) throws IOException, InterruptedException {
        for (boolean firstAttempt = true; ; firstAttempt = false) {
            // Reopen on each attempt, because defragmentation replaces the file.
            var file = disk.open(backend, OpenMode.READ);
            if (file.tryLock(LockKind.FLOCK)) {
                return file;
            }
            file.close();
            if (firstAttempt) {
                session.terminal().err().println("waiting to acquire lock on " + backend);
            }
            Thread.sleep(LOCK_RETRY);
        }
    }
}

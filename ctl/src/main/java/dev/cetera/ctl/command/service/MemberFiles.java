package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The directories of a unit's member as the host sees them, and the IDs in its WAL. Immutable.
record MemberFiles(DataDirectory directory, long memberId, long clusterId) {
    /// Takes each directory from the flags, or else from the process or the record.
    ///
    /// @throws CommandException if they hold no member, or are not those of the process
    static MemberFiles find(Flags flags, @Nullable MemberProcess process, @Nullable MoveRecord record)
            throws CommandException {
        var dataDirFlag = pathOf(flags, "data-dir");
        var recorded = Optional.ofNullable(record)
                .map(MoveRecord::directory)
                .filter(directory -> dataDirFlag.orElse(directory.path()).equals(directory.path()));
        var running = Optional.ofNullable(process);
        var dataDir = dataDirFlag
                .or(() -> running.map(
                        member -> member.snapDirectory().path().resolve("../..").normalize()))
                .or(() -> recorded.map(DataDirectory::path))
                .orElseThrow(() -> Move.refusal("no process of the unit has a member's files open; give the member's"
                        + " --data-dir, and its --wal-dir if that is separate"));
        var walDir = pathOf(flags, "wal-dir")
                .or(() -> running.map(MemberProcess::walDirectory).map(MemberProcess.OpenFile::path))
                .or(() -> recorded.map(DataDirectory::wal));
        var directory = walDir.map(wal -> new DataDirectory(dataDir, wal)).orElse(DataDirectory.of(dataDir));
        if (process != null && !isOpenIn(process, directory)) {
            throw Move.refusal("the directories of " + process.name() + "'s process are not " + directory.path()
                    + " and " + directory.wal() + "; it sees its backend in "
                    + process.snapDirectory().path()
                    + ". Give --data-dir and --wal-dir only if the host has them at other paths");
        }
        return of(directory);
    }

    private static Optional<Path> pathOf(Flags flags, String name) throws CommandException {
        if (flags.isSet(name) && flags.text(name).isEmpty()) {
            throw CommandException.badArguments("empty string is passed to --" + name + " option");
        }
        return flags.isSet(name) ? Optional.of(Path.of(flags.text(name)).toAbsolutePath()) : Optional.empty();
    }

    /// Reads the IDs.
    ///
    /// @throws CommandException if the backend or the WAL is missing
    static MemberFiles of(DataDirectory directory) throws CommandException {
        if (!Files.isRegularFile(directory.backend())) {
            throw Move.refusal(directory.path() + " holds no member: " + directory.backend() + " is missing");
        }
        try {
            var metadata = Wal.readMetadata(Disk.real(), directory.wal());
            return new MemberFiles(directory, metadata.nodeId(), metadata.clusterId());
        } catch (IOException e) {
            throw Move.refusal("cannot read a WAL in " + directory.wal() + " (" + IoErrors.describe(e)
                    + "); use --wal-dir if it is elsewhere");
        }
    }

    /// Returns whether a process has opened no other directories than these.
    static boolean isOpenIn(MemberProcess process, DataDirectory directory) {
        var wal = process.walDirectory();
        return process.snapDirectory().isAt(directory.snap()) && (wal == null || wal.isAt(directory.wal()));
    }
}

package dev.cetera.ctl.doctor;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.disk.Disk;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.recovery.LogStatus;
import dev.cetera.recovery.RecoveryFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/// The location of a member's files. Immutable.
///
/// @param path the value of the member's `--data-dir`
/// @param wal its WAL directory
public record DataDirectory(Path path, Path wal) {
    /// Returns the directories of a member that runs without `--wal-dir`.
    public static DataDirectory of(Path path) {
        return new DataDirectory(path, path.resolve("member/wal"));
    }

    public Path snap() {
        return path.resolve("member/snap");
    }

    public Path backend() {
        return snap().resolve("db");
    }

    Path index() {
        return path.resolve("member/index");
    }

    /// Takes the backend's lock, which blocks a member from starting. Files are opened read-only.
    ///
    /// @throws CommandException if this is not a data directory, or it is in use
    Closeable lock() throws CommandException, IOException {
        requireDirectory(snap(), "");
        requireDirectory(wal, "; use --wal-dir if the WAL is elsewhere");
        if (!Files.exists(backend())) {
            requireUnlockedWal();
            return () -> {};
        }
        var file = Disk.real().open(backend(), OpenMode.READ);
        try {
            try {
                if (!file.tryLock(LockKind.FLOCK)) {
                    throw inUseError();
                }
            } catch (NonWritableChannelException _) {
                // This platform locks only writable files, so rely on the WAL check alone.
            }
            requireUnlockedWal();
            return file;
        } catch (CommandException | IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /// Returns whether a member has the backend open.
    ///
    /// @throws CommandException if this is not a data directory
    public boolean isInUse() throws CommandException, IOException {
        requireDirectory(snap(), "");
        try (var file = Disk.real().open(backend(), OpenMode.WRITE)) {
            return !file.tryLock(LockKind.FLOCK);
        }
    }

    /// Returns the contents of autopilot's file; empty if it has none.
    JsonObject autopilotState() {
        return readJson("autopilot");
    }

    /// Returns whether its member has stopped because it had bootstrapped beside its running cluster.
    boolean isSecondCluster() {
        return readJson(RecoveryFiles.SOLE_START).get(RecoveryFiles.REFUSAL) instanceof JsonPrimitive refusal
                && !refusal.getAsString().isEmpty();
    }

    private JsonObject readJson(String name) {
        try {
            return JsonParser.parseString(
                            Files.readString(path.resolve("member").resolve(name)))
                    .getAsJsonObject();
        } catch (IOException | JsonParseException | IllegalStateException _) {
            return new JsonObject();
        }
    }

    /// Returns whether its member has run with `--autopilot`.
    boolean hasAutopilot() {
        return Files.exists(path.resolve("member/autopilot-history"))
                || !autopilotState().isEmpty();
    }

    LogStatus.State logMarker() {
        return LogStatus.State.read(Disk.real(), path.resolve("member"));
    }

    /// Returns whether its member has found that it differs from the majority.
    boolean hasDiverged() {
        return Files.exists(path.resolve("member").resolve(RecoveryFiles.DIVERGED));
    }

    private void requireDirectory(Path directory, String hint) throws CommandException, IOException {
        try {
            // Unlike an existence check, this distinguishes a permission error from a missing directory.
            var _ = Files.readAttributes(directory.resolve("."), BasicFileAttributes.class);
        } catch (AccessDeniedException e) {
            throw e;
        } catch (FileSystemException _) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT, path + " is not a data directory: " + directory + " is missing" + hint);
        }
    }

    /// Fails if the last WAL segment is locked. A running member always holds that lock, even while it replaces its
    /// backend.
    private void requireUnlockedWal() throws CommandException, IOException {
        var segments = Disk.real().list(wal).stream()
                .filter(name -> name.endsWith(".wal"))
                .toList();
        if (segments.isEmpty()) {
            return;
        }
        try (var channel = FileChannel.open(wal.resolve(segments.getLast()))) {
            if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw inUseError();
            }
        } catch (OverlappingFileLockException _) {
            throw inUseError();
        }
    }

    private CommandException inUseError() {
        return new CommandException(
                ExitCode.ERROR, path + " is in use; stop its member, or omit --data-dir to examine the live cluster");
    }
}

package dev.cetera.logs;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/// A log file that is renamed when it is full, with etcd's names: `etcd.log` becomes
/// `etcd-2026-11-22T09-30-01.042.log`. Files with other names are never touched. The next file and a compressed one
/// get the mode and the owner of the file that they replace.
///
/// Confined to the "log" thread, except for the cleanup of old files, which is guarded by this object's lock.
public final class RotatingFile implements LogOutput {
    private static final Log LOG = Log.of("log");
    private static final String GZIP = ".gz";

    /// The rotation and retention policy.
    ///
    /// @param maxAge the maximum age of old files; zero means no limit
    /// @param maxBackups the maximum number of old files; 0 means no limit
    public record Policy(long maxBytes, Duration maxAge, long maxBackups, boolean compress) {}

    private record Backup(Path path, Instant time) {}

    private final Path path;
    private final String stem;
    private final String extension;
    private final Policy policy;
    private final Clock clock;
    private final DateTimeFormatter timestampFormat;
    private final Executor cleaner;
    private @Nullable OutputStream out;
    private long size;

    /// The identity of the open file.
    private @Nullable Object fileKey;
    private Instant lastRotation = Instant.EPOCH;

    /// Opens the file for appending, and creates its directory if necessary.
    ///
    /// @param clock supplies the time and time zone for the names of old files
    /// @param cleaner deletes and compresses old files, which may take seconds
    public RotatingFile(Path path, Policy policy, Clock clock, Executor cleaner) throws IOException {
        this.path = path.toAbsolutePath();
        var name = String.valueOf(this.path.getFileName());
        int dot = name.lastIndexOf('.');
        this.stem = (dot < 0 ? name : name.substring(0, dot)) + "-";
        this.extension = dot < 0 ? "" : name.substring(dot);
        this.policy = policy;
        this.clock = clock;
        this.timestampFormat = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT)
                .withZone(clock.getZone());
        this.cleaner = cleaner;
        var _ = open();
        cleaner.execute(this::cleanUpBackups);
    }

    private OutputStream open() throws IOException {
        if (out == null) {
            Files.createDirectories(path.resolveSibling(""));
            try {
                createPrivate(path);
            } catch (FileAlreadyExistsException _) {
                // It keeps its contents and mode.
            }
            size = Files.size(path);
            // Read first, so that a rename in between causes another reopening, and never hides one.
            fileKey = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            out = new FileOutputStream(path.toFile(), true);
        }
        return out;
    }

    /// Closes the file if another program, such as logrotate, has renamed or deleted it, and notices a truncation.
    private void checkExternalRotation() throws IOException {
        var file = out;
        if (file == null) {
            return;
        }
        try {
            var attributes = Files.readAttributes(path, BasicFileAttributes.class);
            if (Objects.equals(attributes.fileKey(), fileKey)) {
                size = attributes.size();
                return;
            }
        } catch (NoSuchFileException _) {
            // The next line creates it.
        }
        out = null;
        file.close();
    }

    private static void createPrivate(Path file) throws IOException {
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    @Override
    public void write(List<Line> lines) throws IOException {
        checkExternalRotation();
        for (var line : lines) {
            var bytes = line.text().getBytes(StandardCharsets.UTF_8);
            var file = open();
            if (size > 0 && size + bytes.length > policy.maxBytes()) {
                out = null;
                file.close();
                rotate();
                file = open();
            }
            file.write(bytes);
            size += bytes.length;
        }
    }

    @Override
    public void close() throws IOException {
        if (out != null) {
            out.close();
        }
    }

    private void rotate() throws IOException {
        // Keep the names distinct if two rotations fall in the same millisecond.
        lastRotation = Instant.ofEpochMilli(Math.max(clock.millis(), lastRotation.toEpochMilli() + 1));
        if (Files.exists(path)) {
            var access = FileAccess.of(path);
            Files.move(path, path.resolveSibling(stem + timestampFormat.format(lastRotation) + extension));
            try {
                createPrivate(path);
                access.applyTo(path);
            } catch (FileAlreadyExistsException _) {
                // Another program has created it.
            }
        }
        cleaner.execute(this::cleanUpBackups);
    }

    private synchronized void cleanUpBackups() {
        try {
            int retained = 0;
            for (var backup : backupsNewestFirst()) {
                boolean tooOld = !policy.maxAge().isZero()
                        && Duration.between(backup.time(), clock.instant()).compareTo(policy.maxAge()) > 0;
                if (tooOld || (policy.maxBackups() > 0 && ++retained > policy.maxBackups())) {
                    Files.deleteIfExists(backup.path());
                } else if (policy.compress() && !backup.path().toString().endsWith(extension + GZIP)) {
                    compress(backup.path());
                }
            }
        } catch (IOException e) {
            LOG.warning("failed to clean up old log files (" + e.getMessage() + ")");
        }
    }

    private List<Backup> backupsNewestFirst() throws IOException {
        var backups = new ArrayList<Backup>();
        try (var files = Files.newDirectoryStream(path.resolveSibling(""))) {
            for (var file : files) {
                var time = rotationTime(String.valueOf(file.getFileName()));
                if (time != null) {
                    backups.add(new Backup(file, time));
                }
            }
        }
        backups.sort(Comparator.comparing(Backup::time).reversed());
        return backups;
    }

    /// Returns the rotation time in a file name, or null if the name is not that of an old log file.
    private @Nullable Instant rotationTime(String name) {
        var suffix = name.endsWith(extension + GZIP) ? extension + GZIP : extension;
        if (!name.startsWith(stem) || !name.substring(stem.length()).endsWith(suffix)) {
            return null;
        }
        try {
            return timestampFormat.parse(name.substring(stem.length(), name.length() - suffix.length()), Instant::from);
        } catch (DateTimeParseException _) {
            return null;
        }
    }

    /// Compresses a file, keeping the original until the archive is complete.
    private static void compress(Path file) throws IOException {
        var tempFile = Path.of(file + GZIP + ".tmp");
        Files.deleteIfExists(tempFile);
        createPrivate(tempFile);
        try {
            try (var archive = new GZIPOutputStream(Files.newOutputStream(tempFile))) {
                Files.copy(file, archive);
            }
            FileAccess.of(file).applyTo(tempFile);
            Files.move(tempFile, Path.of(file + GZIP), StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(tempFile);
        }
        Files.delete(file);
    }
}

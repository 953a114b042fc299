package dev.cetera.ctl.command.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.doctor.ConnectionFlags;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.ctl.transfer.ImportTransaction;
import dev.cetera.ctl.transfer.UndoFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;

/// The undo file of one import, and the command that applies it. Confined to the thread that runs the import.
final class Rollback {
    private static final DateTimeFormatter NAME_TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// With its comparisons, a larger rollback may exceed the default request limit.
    private static final long SURELY_FITTING_BYTES = 700 << 10;

    private final Session session;
    private final UndoFile file;
    private final ByteString prefix;

    /// Whether an earlier attempt has written the file.
    private final boolean isReused;

    private Rollback(Session session, UndoFile file, ByteString prefix) {
        this.session = session;
        this.file = file;
        this.prefix = prefix;
        this.isReused = file.exists();
    }

    /// Chooses the file. One that exists is taken only if an earlier attempt at the same import has written it.
    static Rollback prepare(Session session, ImportPlan plan, ByteString prefix) throws CommandException, IOException {
        var flags = session.flags();
        var path = flags.isSet("undo-file") ? Path.of(flags.text("undo-file")) : defaultPath(session, plan);
        NewPaths.check("--undo-file", path);
        var rollback = new Rollback(session, new UndoFile(path), prefix);
        if (rollback.isReused) {
            var match = rollback.file.match(plan, prefix, session.terminal().temporaryDirectory());
            if (match == UndoFile.Match.OTHER || (match == UndoFile.Match.WIDER && !flags.isTrue("batches"))) {
                throw new CommandException(
                        ExitCode.ERROR,
                        path + " exists and does not undo these changes; an undo file is never overwritten, so name"
                                + " another with --undo-file");
            }
        }
        return rollback;
    }

    /// The file holds secrets, so it does not go into the working directory, which is often a git repository.
    private static Path defaultPath(Session session, ImportPlan plan) throws CommandException {
        var environment = session.terminal().environment();
        var state = environment.getOrDefault("XDG_STATE_HOME", "");
        var home = environment.getOrDefault("HOME", "");
        session.require(state.startsWith("/") || !home.isEmpty(), "import requires --undo-file if HOME is not set");
        return (state.startsWith("/") ? Path.of(state) : Path.of(home, ".local", "state"))
                .resolve("ceteractl", "undo-" + NAME_TIME.format(Instant.now()) + "-" + plan.revision() + ".json");
    }

    Path path() {
        return file.path();
    }

    /// Makes the file durable, before any key is written.
    void save(ImportPlan plan) throws CommandException {
        try {
            if (!session.flags().isSet("undo-file")) {
                createDirectories(Objects.requireNonNull(path().toAbsolutePath().getParent()));
            }
            if (!isReused) {
                file.write(plan, prefix);
            }
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.IO,
                    "cannot save the undo file, so nothing was written: " + IoErrors.describe(e)
                            + "; name another with --undo-file");
        }
        session.warn((isReused ? "An earlier attempt saved the old values in " : "Saved the old values in ") + path());
    }

    private static void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            var parent = Objects.requireNonNull(directory.getParent());
            createDirectories(parent);
            Disk.real().createDirectories(directory);
            Disk.real().syncDirectory(parent);
        }
    }

    /// Deletes the file of an import that has written nothing, so that it does not block the next, and returns
    /// `message`.
    String discard(String message) throws IOException {
        if (!isReused) {
            Files.deleteIfExists(path());
            session.warn("Removed " + path());
        }
        return message;
    }

    /// Returns what a repeated command needs in order to keep this file.
    String repeatAdvice() {
        return session.flags().isSet("undo-file") ? "" : " with --undo-file " + word(path());
    }

    /// Returns the command that rolls back an import, unless its keys are written after `revision`.
    String command(ImportPlan plan, long revision) {
        boolean mayNeedBatches = session.flags().isTrue("batches")
                || plan.size() > ImportTransaction.MAX_CHANGES
                || plan.oldBytes() > SURELY_FITTING_BYTES;
        return "ceteractl import " + word(path().toAbsolutePath()) + " --prefix=" + word(prefix) + " --unchanged-since="
                + revision + (mayNeedBatches ? " --batches" : "") + ConnectionFlags.of(session.flags());
    }

    private static String word(Path path) {
        return word(ByteString.copyFromUtf8(path.toString()));
    }

    /// Quotes any bytes for the shell, as text without control characters.
    private static String word(ByteString bytes) {
        var text = bytes.toString(StandardCharsets.ISO_8859_1);
        return text.matches("[ -~]*")
                ? ConnectionFlags.quote(text)
                : "$'" + HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray()) + "'";
    }
}

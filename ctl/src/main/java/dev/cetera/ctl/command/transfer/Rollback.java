package dev.cetera.ctl.command.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.console.value.ByteText;
import dev.cetera.ctl.doctor.ConnectionFlags;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.ctl.transfer.UndoFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The undo file of one import, and the command that applies it. Confined to the thread that runs the import.
final class Rollback {
    private static final DateTimeFormatter NAME_TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// With its comparisons, a larger rollback may exceed the default request limit.
    private static final long SURELY_FITTING_BYTES = 700 << 10;

    private final Session session;
    private final UndoFile file;

    /// Without `--undo-file`, a link to the file until the import ends, by which a repeated command finds it.
    private final @Nullable Path pendingLink;

    /// Whether an earlier attempt has written the file.
    private final boolean isReused;

    private Rollback(Session session, UndoFile file, @Nullable Path pendingLink) {
        this.session = session;
        this.file = file;
        this.pendingLink = pendingLink;
        this.isReused = file.exists();
    }

    /// Chooses the file. One that exists is taken only if an earlier attempt at the same import has written it.
    static Rollback prepare(Session session, ImportPlan plan, ByteString prefix, String cluster)
            throws CommandException, IOException {
        var earlier = earlier(session, prefix, cluster);
        if (earlier != null && earlier.undoes(plan)) {
            return earlier;
        }
        if (session.flags().isSet("undo-file")) {
            var path = Path.of(session.flags().text("undo-file"));
            NewPaths.check("--undo-file", path);
            if (earlier != null) {
                throw new CommandException(
                        ExitCode.ERROR,
                        path + " exists and does not undo these changes; an undo file is never overwritten, so name"
                                + " another with --undo-file");
            }
            return new Rollback(session, new UndoFile(path, prefix, cluster), null);
        }
        if (earlier != null) {
            session.warn("Warning: an unfinished import saved " + earlier.path()
                    + "; to undo that one too, import it after this import's undo file");
        }
        var link = pendingLink(session, prefix, cluster);
        if (link == null) {
            throw CommandException.badArguments("import requires --undo-file if HOME is not set");
        }
        var path = link.resolveSibling("undo-" + NAME_TIME.format(Instant.now()) + "-" + plan.revision() + ".json");
        return new Rollback(session, new UndoFile(path, prefix, cluster), link);
    }

    /// Names the undo file of an earlier attempt that has left nothing to write, and may have ended before its report.
    static void reportEarlier(Session session, ImportPlan emptyPlan, ByteString prefix, String cluster)
            throws CommandException, IOException {
        var earlier = earlier(session, prefix, cluster);
        if (earlier != null && earlier.match(emptyPlan) != UndoFile.Match.OTHER) {
            session.warn("An earlier import saved the old values. To roll it back:");
            session.warn("  " + earlier.command(emptyPlan));
            earlier.complete();
        }
    }

    /// Returns the existing file that `--undo-file` names, or else that of an unfinished import of the prefix.
    private static @Nullable Rollback earlier(Session session, ByteString prefix, String cluster) throws IOException {
        boolean isNamed = session.flags().isSet("undo-file");
        var path = isNamed ? Path.of(session.flags().text("undo-file")) : pendingLink(session, prefix, cluster);
        if (path == null || !Files.exists(path)) {
            return null;
        }
        return new Rollback(
                session, new UndoFile(isNamed ? path : path.toRealPath(), prefix, cluster), isNamed ? null : path);
    }

    private boolean undoes(ImportPlan plan) throws IOException {
        var match = match(plan);
        return match == UndoFile.Match.SAME
                || (match == UndoFile.Match.WIDER && session.flags().isTrue("batches"));
    }

    private UndoFile.Match match(ImportPlan plan) throws IOException {
        return file.match(plan, session.terminal().temporaryDirectory());
    }

    /// An undo file holds secrets, so it does not go into the working directory, which is often a git repository.
    private static @Nullable Path pendingLink(Session session, ByteString prefix, String cluster) {
        var environment = session.terminal().environment();
        var state = environment.getOrDefault("XDG_STATE_HOME", "");
        var home = environment.getOrDefault("HOME", "");
        if (!state.startsWith("/") && home.isEmpty()) {
            return null;
        }
        return (state.startsWith("/") ? Path.of(state) : Path.of(home, ".local", "state"))
                .resolve("ceteractl", "pending-" + cluster + "-" + UndoFile.fingerprint(prefix))
                .toAbsolutePath();
    }

    Path path() {
        return file.path();
    }

    /// Makes the file durable, before any key is written.
    void save(ImportPlan plan) throws CommandException {
        try {
            if (!isReused) {
                write(plan);
            }
        } catch (IOException e) {
            throw new CommandException(
                    ExitCode.IO,
                    "cannot save the undo file, so nothing was written: " + IoErrors.describe(e)
                            + "; name another with --undo-file");
        }
        session.warn((isReused ? "An earlier attempt saved the old values in " : "Saved the old values in ") + path());
    }

    private void write(ImportPlan plan) throws IOException {
        if (pendingLink != null) {
            createDirectories(Objects.requireNonNull(pendingLink.getParent()));
            Files.deleteIfExists(pendingLink);
            // Publishing the file syncs the directory, and so this link.
            Files.createSymbolicLink(pendingLink, Objects.requireNonNull(path().getFileName()));
        }
        file.write(plan);
    }

    /// Ends the import, so that no later one continues it.
    void complete() throws IOException {
        if (pendingLink != null) {
            Files.deleteIfExists(pendingLink);
        }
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
            complete();
            session.warn("Removed " + path());
        }
        return message;
    }

    /// Returns the command that rolls back an import. It names the endpoints also if they came from a variable, which
    /// may name another cluster in the shell that runs it.
    String command(ImportPlan plan) throws CommandException, IOException {
        var flags = session.flags();
        boolean mayNeedBatches = flags.isTrue("batches") || plan.size() == 0 || plan.oldBytes() > SURELY_FITTING_BYTES;
        var endpoints = flags.isSet("endpoints") || flags.hasValue("discovery-srv")
                ? ""
                : " --endpoints="
                        + ConnectionFlags.quote(
                                String.join(",", session.target().endpoints()));
        return "ceteractl import "
                + word(ByteString.copyFromUtf8(path().toAbsolutePath().toString())) + " --prefix=" + word(file.prefix())
                + (mayNeedBatches ? " --batches" : "") + endpoints + ConnectionFlags.of(flags);
    }

    /// Quotes any bytes for the shell, as text without control characters. Only those need a shell such as bash.
    private static String word(ByteString bytes) {
        var text = bytes.toStringUtf8();
        return ByteText.isPlain(bytes.toByteArray()) && text.chars().allMatch(c -> c >= ' ')
                ? ConnectionFlags.quote(text)
                : "$'" + HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray()) + "'";
    }
}

package dev.cetera.ctl.command.transfer;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.Key;
import dev.cetera.console.service.ExportFile;
import dev.cetera.console.service.ExportWriter;
import dev.cetera.console.service.Omission;
import dev.cetera.ctl.command.storage.PastSource;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Progress;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.PendingFile;
import dev.cetera.golang.GoStrconv;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;

/// The `export` command. It streams, so its memory does not grow with the keys. Confined to the thread that runs it.
final class ExportCommand {
    private static final int KEYS_PER_OUTPUT_CHECK = 1024;

    private final Session session;
    private final ByteString prefix;
    private final ExportWriter writer;
    private final boolean toFile;
    private long revision;

    private ExportCommand(Session session, OutputStream out, boolean toFile) {
        var flags = session.flags();
        var omitted = EnumSet.noneOf(Omission.class);
        if (!flags.isTrue("secrets")) {
            omitted.add(Omission.SECRETS);
        }
        if (!flags.isTrue("leased")) {
            omitted.add(Omission.LEASED);
        }
        this.session = session;
        this.prefix = Session.bytes(flags.rawText("prefix"));
        this.writer = ExportWriter.ofExport(out, Session.key(flags.rawText("prefix")), 0, omitted);
        this.toFile = toFile;
        this.revision = flags.number("rev");
    }

    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(session.args().isEmpty(), "export takes no arguments; name the keys with --prefix");
        session.require(flags.isSet("prefix"), "export requires --prefix; an empty one selects all keys");
        session.require(flags.number("rev") >= 0, "--rev must not be negative");
        session.require(!flags.isSet("output") || !flags.text("output").isEmpty(), "--output: expected a file");
        boolean printsJson = Prefix.printsJson(session);
        if (!flags.isSet("output") || flags.text("output").equals("-")) {
            var export = new ExportCommand(session, session.terminal().out(), false);
            export.writeKeys();
            export.report();
            return;
        }
        var path = Path.of(flags.text("output"));
        NewPaths.check("--output", path);
        session.require(!isInSource(session, path), "--output is --from or lies within it, and a source is only read");
        try (var file = new PendingFile(path)) {
            var export = new ExportCommand(session, file.out(), true);
            export.writeKeys();
            file.replace();
            export.report();
            if (printsJson) {
                export.printJson();
            }
        }
    }

    private static boolean isInSource(Session session, Path output) throws IOException {
        var source = Path.of(session.flags().text("from"));
        return !session.flags().text("from").isEmpty()
                && Files.exists(source)
                && Path.of(output.toFile().getCanonicalPath()).startsWith(source.toRealPath());
    }

    private void writeKeys() throws CommandException, IOException {
        try {
            if (PastSource.isRequested(session)) {
                var source = PastSource.open(session, revision);
                revision = source.revision();
                source.forEachKey(RangeEnds.prefixStart(prefix), RangeEnds.prefixEnd(prefix), this::write);
            } else {
                readCluster();
            }
        } catch (OutputClosedException _) {
            throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
        }
        if (writer.keys() == 0 && !session.flags().isTrue("allow-empty")) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "no key to export starts with " + GoStrconv.quote(prefix) + " at revision " + revision + omissions()
                            + "; check the prefix, or add --allow-empty");
        }
        writer.finish();
        if (!toFile && session.terminal().out().checkError()) {
            throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
        }
    }

    private void readCluster() throws CommandException, IOException {
        var live = Prefix.connect(session, prefix);
        try {
            revision = revision == 0 ? live.cluster().revision() : revision;
            try (var progress = toFile ? live.progress(revision) : Progress.NONE) {
                live.cluster().scan(revision, keyValue -> {
                    write(keyValue);
                    progress.add(1);
                });
            }
        } catch (RpcException e) {
            throw Prefix.failure(e, session.flags().number("rev"));
        }
    }

    private void write(KeyValue keyValue) throws IOException {
        writer.add(
                Key.of(keyValue.getKey().asReadOnlyByteBuffer()),
                keyValue.getValue().toByteArray(),
                keyValue.getLease());
        // Java ignores SIGPIPE, and PrintStream swallows write errors.
        if (!toFile
                && writer.keys() % KEYS_PER_OUTPUT_CHECK == 0
                && session.terminal().out().checkError()) {
            throw new OutputClosedException();
        }
    }

    /// The revision goes to standard error, so that the same keys give the same file.
    private void report() {
        session.warn(
                "Exported " + pluralize(writer.keys(), "key", "s") + " at revision " + revision + omissions() + ".");
        if (writer.keys() > ExportFile.MAX_KEYS || writer.bytes() > ExportFile.MAX_BYTES) {
            session.warn("Warning: diff and import refuse a file beyond " + ExportFile.MAX_KEYS
                    + " keys or 16 MiB; export longer prefixes for them");
        }
    }

    private String omissions() {
        var parts = new ArrayList<String>();
        if (writer.omittedSecrets() > 0) {
            parts.add(pluralize(writer.omittedSecrets(), "Secret", "s") + " (--secrets)");
        }
        if (writer.omittedLeased() > 0) {
            parts.add(pluralize(writer.omittedLeased(), "key", "s") + " with a lease (--leased)");
        }
        return parts.isEmpty() ? "" : "; omitted " + String.join(" and ", parts);
    }

    private void printJson() {
        var result = new JsonObject();
        result.addProperty("revision", revision);
        result.addProperty("keys", writer.keys());
        result.addProperty("omittedSecrets", writer.omittedSecrets());
        result.addProperty("omittedLeased", writer.omittedLeased());
        session.println(result.toString());
    }

    private static final class OutputClosedException extends IOException {
        private static final long serialVersionUID = 1;
    }
}

package dev.cetera.ctl.command.transfer;

import dev.cetera.client.Key;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ExportFile;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.KeyFile;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Reads the file that an argument of `diff` or `import` names, and applies `--prefix` and `--move` to it. Stateless.
final class FileArgument {
    private FileArgument() {}

    static KeyFile read(Session session, int index) throws CommandException, IOException {
        var flags = session.flags();
        var prefix = Session.key(flags.rawText("prefix"));
        boolean moves = flags.isTrue("move");
        session.require(!moves || !prefix.isEmpty(), "--move requires a --prefix that is not empty");
        var path = Path.of(session.arg(index));
        if (Files.isDirectory(path)) {
            throw new CommandException(ExitCode.INVALID_INPUT, path + " is a directory; expected an export file");
        }
        try {
            return KeyFile.read(
                    path,
                    file -> moves ? move(file, prefix) : flags.isSet("prefix") ? bound(file, prefix) : file,
                    session.terminal().temporaryDirectory());
        } catch (ConsoleException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, path + ": " + e.getMessage());
        } catch (NoSuchFileException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, IoErrors.describe(e));
        }
    }

    private static ExportFile move(ExportFile file, Key prefix) {
        if (file.isUndo()) {
            throw invalid("an undo file cannot be moved");
        }
        if (!file.prefix().isEmpty() && endsWithSlash(file.prefix()) != endsWithSlash(prefix)) {
            throw invalid("only one of the file's prefix " + quote(file.prefix()) + " and --prefix " + quote(prefix)
                    + " ends with /, so a move would join or split the keys' first part");
        }
        return file.movedTo(prefix);
    }

    /// A file says nothing about keys beyond its own prefix, so `--prefix` may be narrower, but not wider.
    private static ExportFile bound(ExportFile file, Key prefix) {
        if (file.isUndo() ? !prefix.equals(file.prefix()) : !prefix.startsWith(file.prefix())) {
            throw invalid("the file's prefix is " + quote(file.prefix()) + ", and --prefix is " + quote(prefix)
                    + (file.isUndo() ? "" : "; --move gives its keys the other prefix"));
        }
        for (int i = 0; i < file.entries().size(); i++) {
            if (!file.entries().get(i).key().startsWith(prefix)) {
                throw invalid(file.describe(i) + " is outside --prefix " + quote(prefix));
            }
        }
        return new ExportFile(prefix, file.omitted(), file.entries(), file.isUndo(), file.cluster());
    }

    static boolean endsWithSlash(Key prefix) {
        return prefix.string().endsWith("/");
    }

    private static String quote(Key prefix) {
        return '"' + ExportFile.quote(prefix) + '"';
    }

    private static ConsoleException invalid(String message) {
        return new ConsoleException(ConsoleException.Reason.BAD_REQUEST, message);
    }
}

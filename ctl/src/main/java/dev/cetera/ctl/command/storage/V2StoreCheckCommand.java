package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.migrate.MemberLog;
import dev.cetera.ctl.migrate.V2Content;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The `check v2store` command, which looks for the v2 content that stops etcd 3.6 from starting on a data directory.
public final class V2StoreCheckCommand {
    public static final Command<Session> V2STORE = Command.of(
            "v2store",
            "Checks a stopped member's snapshot and WAL for v2 keys and requests",
            V2StoreCheckCommand::run,
            Flag.text("data-dir", "", "the member's data directory"),
            Flag.text("wal-dir", "", "the member's WAL directory; inside --data-dir if omitted"));

    private V2StoreCheckCommand() {}

    private static void run(Session session) throws CommandException {
        SurplusArguments.reject(session.line(), 0);
        session.require(!session.flags().text("data-dir").isEmpty(), "required flag(s) \"data-dir\" not set");
        V2Content content;
        try {
            content = V2Content.of(readLog(session.flags()));
        } catch (IOException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
        if (content.inStore() && content.inWal()) {
            throw new CommandException(ExitCode.ERROR, "detected custom v2 content in both v2store and WAL records");
        }
        if (content.inStore()) {
            throw new CommandException(ExitCode.ERROR, "detected custom content in v2store");
        }
        if (content.inWal()) {
            throw new CommandException(ExitCode.ERROR, "detected custom v2 content in WAL records");
        }
        session.println("No custom content found in both v2store and WAL records.");
    }

    /// Reads the log of the member that `--data-dir` and `--wal-dir` name.
    static MemberLog readLog(Flags flags) throws IOException {
        var memberDirectory = Path.of(flags.text("data-dir")).resolve("member");
        var snap = memberDirectory.resolve("snap");
        var wal = flags.text("wal-dir").isEmpty() ? memberDirectory.resolve("wal") : Path.of(flags.text("wal-dir"));
        for (var directory : List.of(snap, wal)) {
            if (!Files.isDirectory(directory)) {
                throw new IOException("open " + directory + ": no such file or directory");
            }
        }
        return MemberLog.read(Disk.real(), snap, wal);
    }
}

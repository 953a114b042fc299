package dev.cetera.ctl.command.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.ctl.backup.revert.LivePrefix;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Progress;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.ctl.transfer.KeyFile;
import java.io.IOException;

/// The prefix of a cluster that a command reads, with its progress on a terminal. Confined to the thread that runs the
/// command.
record Prefix(Session session, ByteString bytes, LivePrefix cluster) {
    static Prefix connect(Session session, ByteString bytes) throws CommandException, IOException {
        var rpc = session.connect(session.target().withMaxMessageBytes(LivePrefix.MAX_RESPONSE_BYTES));
        return new Prefix(session, bytes, new LivePrefix(rpc, session.timeout(), bytes, session::log));
    }

    /// Returns whether the output format is JSON, and refuses all but that and the simple one.
    static boolean printsJson(Session session) throws CommandException {
        if (session.format() != Format.SIMPLE && session.format() != Format.JSON) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, session.flags().text("write-out") + " not supported as output format");
        }
        return session.format() == Format.JSON;
    }

    /// Returns the failure of a command for that of a call. A revision that the user named may be invalid input.
    static CommandException failure(RpcException e, long namedRevision) {
        if (namedRevision != 0 && e.is(Refusal.COMPACTED)) {
            return new CommandException(
                    ExitCode.INVALID_INPUT,
                    "the cluster has compacted revision " + namedRevision + "; name a snapshot or backup with --from");
        }
        boolean isInvalid = namedRevision != 0 && e.is(Refusal.FUTURE_REVISION);
        return new CommandException(isInvalid ? ExitCode.INVALID_INPUT : ExitCode.ERROR, e.getMessage());
    }

    /// Returns the progress of reading all keys. They are counted only for a terminal.
    Progress progress(long revision) {
        return session.terminal().console().get().isEmpty()
                ? Progress.NONE
                : session.progress(
                        ProgressBar.Visibility.DELAYED, Math.max(1, cluster.count(revision)), String::valueOf);
    }

    ImportPlan plan(KeyFile file, ImportPlan.Extra extra, long revision) throws IOException {
        try (var progress = progress(revision)) {
            var scratch = session.terminal().temporaryDirectory();
            return ImportPlan.of(cluster, revision, file, extra, scratch, () -> progress.add(1));
        }
    }
}

package dev.cetera.ctl.command.transfer;

import com.google.gson.JsonObject;
import dev.cetera.console.service.Omission;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.ctl.transfer.KeyFile;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;

/// The `diff` command. Stateless.
final class DiffCommand {
    private DiffCommand() {}

    static void run(Session session) throws CommandException, IOException {
        int files = session.args().size();
        session.require(files == 1 || files == 2, "diff expects one or two arguments: export files");
        var _ = Prefix.printsJson(session);
        try (var file = read(session, files - 1);
                var plan = files == 1 ? compareWithCluster(session, file) : compareWithFirstFile(session, file)) {
            var base = files == 1 ? "the cluster at revision " + plan.revision() : GoStrconv.quote(session.arg(0));
            print(session, plan, "From " + base + " to " + GoStrconv.quote(session.arg(files - 1)));
            if (plan.size() > 0) {
                throw CommandException.alreadyReported(ExitCode.DIFFERENT);
            }
        }
    }

    private static KeyFile read(Session session, int index) throws CommandException, IOException {
        var file = FileArgument.read(session, index);
        var omitted = file.content().omitted();
        if (omitted != null && omitted.contains(Omission.UNREADABLE)) {
            session.warn("Warning: " + session.arg(index) + " lacks the keys that its user could not read");
        }
        return file;
    }

    private static ImportPlan compareWithCluster(Session session, KeyFile file) throws CommandException, IOException {
        var live = Prefix.connect(session, file.prefix());
        try {
            var plan = live.plan(file, ImportPlan.Extra.PRUNE, live.cluster().revision());
            plan.leasedConflict()
                    .ifPresent(key -> session.warn("Warning: " + GoStrconv.quote(key)
                            + " has a lease and differs from the file, so an import would be refused"));
            return plan;
        } catch (RpcException e) {
            throw Prefix.failure(e, 0);
        }
    }

    private static ImportPlan compareWithFirstFile(Session session, KeyFile file) throws CommandException, IOException {
        try (var base = read(session, 0)) {
            if (base.content().isUndo()) {
                throw new CommandException(
                        ExitCode.INVALID_INPUT, session.arg(0) + " is an undo file, which can only be the last file");
            }
            if (!base.prefix().equals(file.prefix())) {
                throw new CommandException(
                        ExitCode.INVALID_INPUT,
                        "the files have the prefixes " + GoStrconv.quote(base.prefix()) + " and "
                                + GoStrconv.quote(file.prefix()) + "; --prefix with --move gives them the same");
            }
            return ImportPlan.between(base, file, session.terminal().temporaryDirectory());
        }
    }

    private static void print(Session session, ImportPlan plan, String sides) throws CommandException, IOException {
        var printer = new PlanPrinter(
                session,
                session.flags().isTrue("secrets") ? PlanPrinter.Values.ALL : PlanPrinter.Values.ALL_BUT_SECRETS);
        if (Prefix.printsJson(session)) {
            var result = new JsonObject();
            if (plan.revision() != 0) {
                result.addProperty("revision", plan.revision());
            }
            printer.printJson(plan, result);
        } else {
            printer.printChanges(plan);
            session.println(sides + ": " + PlanPrinter.counts(plan));
        }
    }
}

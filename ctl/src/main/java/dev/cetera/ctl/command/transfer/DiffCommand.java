package dev.cetera.ctl.command.transfer;

import com.google.gson.JsonObject;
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
        try (var first = files == 1 ? null : FileArgument.read(session, 0);
                var file = FileArgument.read(session, files - 1);
                var plan = first == null ? compareWithCluster(session, file) : compareFiles(session, first, file)) {
            var base = first == null ? "the cluster at revision " + plan.revision() : GoStrconv.quote(session.arg(0));
            var values = PlanPrinter.Values.ALL_BUT_SECRETS;
            if (session.flags().isTrue("secrets")) {
                values = PlanPrinter.Values.ALL;
            } else if (file.hasMovedSecrets() || (first != null && first.hasMovedSecrets())) {
                session.warn("Warning: --move renames Secrets, so values are shown only with --secrets");
                values = PlanPrinter.Values.NONE;
            }
            print(
                    new PlanPrinter(session, values),
                    plan,
                    "From " + base + " to " + GoStrconv.quote(session.arg(files - 1)));
            if (plan.size() > 0) {
                throw CommandException.alreadyReported(ExitCode.DIFFERENT);
            }
        }
    }

    private static ImportPlan compareWithCluster(Session session, KeyFile file) throws CommandException, IOException {
        var live = Prefix.connect(session, file.prefix());
        try {
            var extra = file.reasonNotToPrune().isEmpty() ? ImportPlan.Extra.PRUNE : ImportPlan.Extra.KEEP;
            var plan = live.plan(file, extra, live.cluster().revision());
            plan.leasedConflict()
                    .ifPresent(key -> session.warn("Warning: " + GoStrconv.quote(key)
                            + " has a lease and differs from the file, so an import would be refused"));
            return plan;
        } catch (RpcException e) {
            throw Prefix.failure(e, 0);
        }
    }

    private static ImportPlan compareFiles(Session session, KeyFile base, KeyFile file)
            throws CommandException, IOException {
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

    private static void print(PlanPrinter printer, ImportPlan plan, String sides) throws CommandException, IOException {
        var session = printer.session();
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

package dev.cetera.ctl.command.transfer;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.ctl.backup.revert.Step;
import dev.cetera.ctl.command.storage.PlanPrompt;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.ctl.transfer.ImportTransaction;
import dev.cetera.ctl.transfer.Importer;
import dev.cetera.ctl.transfer.KeyFile;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.Optional;

/// The `import` command: it plans, shows the plan, asks, saves the undo file, and writes. Confined to the thread that
/// runs it.
final class ImportCommand {
    private static final String NOTHING_WRITTEN = "; nothing was written";
    private static final String USE_BATCHES = "; --batches writes them in several revisions";

    private final Session session;
    private final Flags flags;
    private final KeyFile file;
    private final Prefix live;
    private final PlanPrinter printer;
    private final boolean printsJson;

    private ImportCommand(Session session, KeyFile file) throws CommandException, IOException {
        this.session = session;
        this.flags = session.flags();
        this.file = file;
        this.live = Prefix.connect(session, file.prefix());
        this.printer = new PlanPrinter(session, PlanPrinter.Values.NONE);
        this.printsJson = Prefix.printsJson(session);
    }

    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(session.args().size() == 1, "import expects one argument: an export file");
        session.require(flags.isSet("prefix"), "import requires --prefix, which bounds all writes");
        session.require(
                !flags.isTrue("prune") || FileArgument.endsWithSlash(Session.key(flags.rawText("prefix"))),
                "--prune requires a --prefix that ends with /, because /app also selects /apple");
        session.require(
                !flags.isSet("unchanged-since") || flags.number("unchanged-since") > 0,
                "--unchanged-since must be positive");
        session.require(
                !flags.isSet("undo-file") || !flags.text("undo-file").isEmpty(), "--undo-file: expected a file");
        session.require(
                !Prefix.printsJson(session) || flags.isTrue("yes") || flags.isTrue("dry-run"),
                "-w json requires --yes or --dry-run");
        try (var file = FileArgument.read(session, 0)) {
            if (flags.isTrue("prune")) {
                requirePrunable(session, file);
            }
            new ImportCommand(session, file).planAndWrite();
        } catch (RpcException e) {
            throw Prefix.failure(e, 0);
        }
    }

    private static void requirePrunable(Session session, KeyFile file) throws CommandException {
        var reason = file.reasonNotToPrune();
        if (reason.isEmpty() && file.entries().isEmpty() && !session.flags().isTrue("allow-empty")) {
            reason = Optional.of("has no key; --allow-empty deletes all keys of the prefix");
        }
        if (reason.isPresent()) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT, "cannot prune, because " + session.arg(0) + " " + reason.get());
        }
    }

    private ImportPlan plan(long revision) throws IOException {
        return live.plan(file, flags.isTrue("prune") ? ImportPlan.Extra.PRUNE : ImportPlan.Extra.KEEP, revision);
    }

    private void planAndWrite() throws CommandException, IOException {
        var cluster = Long.toHexString(live.cluster().clusterId());
        var owner = file.content().cluster();
        if (!owner.isEmpty() && !owner.equals(cluster) && !flags.isTrue("force")) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT,
                    "the undo file is of cluster " + GoStrconv.quote(owner) + ", and the endpoints belong to cluster "
                            + GoStrconv.quote(cluster) + "; after a restore, add --force and omit --unchanged-since");
        }
        try (var plan = plan(live.cluster().revision())) {
            if (!printsJson) {
                printer.printChanges(plan);
                session.println("Importing into " + GoStrconv.quote(file.prefix()) + " at revision " + plan.revision()
                        + ": " + PlanPrinter.counts(plan));
            }
            check(plan);
            if (plan.size() == 0 || flags.isTrue("dry-run")) {
                printJson(plan, plan.revision(), new JsonObject());
                if (!flags.isTrue("dry-run")) {
                    Rollback.reportEarlier(session, plan, file.prefix(), cluster);
                }
                return;
            }
            var rollback = Rollback.prepare(session, plan, file.prefix(), cluster);
            PlanPrompt.confirm(session, "Apply these changes?");
            if (flags.isTrue("yes")) {
                write(plan, rollback);
                return;
            }
            try (var current = plan(live.cluster().revision())) {
                refuseIf(plan.firstDifference(current).map(Importer::conflict));
                write(current, rollback);
            }
        }
    }

    private void check(ImportPlan plan) throws CommandException, IOException {
        refuseIf(plan.leasedConflict()
                .map(key -> GoStrconv.quote(key) + " has a lease, so it belongs to a running process; remove it from"
                        + " the file, or delete the key"));
        if (!flags.isTrue("force") && plan.laterWrite().isPresent()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    GoStrconv.quote(plan.laterWrite().get()) + " was written after the import" + NOTHING_WRITTEN
                            + "; remove its entry, or to overwrite it, add --force and omit --unchanged-since");
        }
        if (flags.isSet("unchanged-since")) {
            long since = flags.number("unchanged-since");
            if (since > plan.revision()) {
                throw new CommandException(
                        ExitCode.INVALID_INPUT,
                        "--unchanged-since " + since + " is after the cluster's revision " + plan.revision());
            }
            refuseIf(plan.firstPutAfter(since)
                    .map(key -> GoStrconv.quote(key) + " was written after revision " + since));
            refuseIf(firstDeletedAfter(plan, since)
                    .map(key -> GoStrconv.quote(key) + " was deleted after revision " + since));
        }
        if (!ImportTransaction.mayFit(plan) && !flags.isTrue("batches")) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "the changes exceed one transaction, which holds " + ImportTransaction.MAX_CHANGES
                            + " of them and by default 1.5 MiB" + USE_BATCHES);
        }
    }

    /// An undo file records what the import wrote, so a rollback needs no history and survives a compaction.
    private Optional<ByteString> firstDeletedAfter(ImportPlan plan, long since) throws CommandException, IOException {
        try {
            return file.content().isUndo() ? Optional.empty() : plan.firstDeletedAfter(since, live.cluster());
        } catch (RpcException e) {
            if (!e.is(Refusal.COMPACTED)) {
                throw e;
            }
            throw new CommandException(
                    ExitCode.INVALID_INPUT,
                    "the cluster has compacted revision " + since + ", so it cannot tell whether "
                            + pluralize(plan.count(Step.Action.CREATE), "key", "s")
                            + " to create existed then; review a new diff");
        }
    }

    private static void refuseIf(Optional<String> cause) throws CommandException {
        if (cause.isPresent()) {
            throw new CommandException(ExitCode.ERROR, cause.get() + NOTHING_WRITTEN);
        }
    }

    private void write(ImportPlan plan, Rollback rollback) throws CommandException, IOException {
        rollback.save(plan);
        var importer = new Importer(live.cluster(), file.prefix(), plan, this::plan);
        var outcome = ImportTransaction.mayFit(plan) ? importer.writeAtomically() : new Importer.TooLarge("");
        boolean inBatches = flags.isTrue("batches")
                && (outcome instanceof Importer.TooLarge || outcome instanceof Importer.Contended);
        if (inBatches) {
            try (var progress = session.progress(ProgressBar.Visibility.DELAYED, plan.size(), String::valueOf)) {
                outcome = importer.writeInBatches(file.content().isUndo(), progress);
            }
        }
        var failure = switch (outcome) {
            case Importer.Written(long revision, var problem) -> {
                var summary = "Imported " + pluralize(plan.size(), "change", "s")
                        + (inBatches ? " in batches, up to" : " at");
                report(plan, summary, revision, inBatches, rollback);
                yield problem.map(text -> "the import is written, but " + text).orElse("");
            }
            case Importer.Found(long revision) -> {
                report(
                        plan,
                        "The transaction was not confirmed, but the keys match the file at",
                        revision,
                        false,
                        rollback);
                yield "";
            }
            case Importer.Refused(var cause) -> rollback.discard(cause + NOTHING_WRITTEN);
            case Importer.TooLarge(var cause) ->
                rollback.discard("the changes exceed one transaction (" + cause + ")" + NOTHING_WRITTEN + USE_BATCHES);
            case Importer.Contended() ->
                rollback.discard("other clients keep writing to the prefix, which fails an import of over 128 changes"
                        + NOTHING_WRITTEN + USE_BATCHES);
            case Importer.Unknown(var cause) ->
                cause + "; all changes or none may be written: see ceteractl diff, and repeat the command";
            case Importer.Partial(var cause, long keys) ->
                cause + "; at least " + pluralize(keys, "key", "s") + " written: to continue, repeat the command";
        };
        if (!failure.isEmpty()) {
            throw new CommandException(ExitCode.ERROR, failure);
        }
    }

    private void report(ImportPlan plan, String summary, long revision, boolean inBatches, Rollback rollback)
            throws CommandException, IOException {
        var command = rollback.command(plan) + " --unchanged-since=" + revision;
        var result = new JsonObject();
        result.addProperty("atomic", !inBatches);
        result.addProperty("undoFile", rollback.path().toString());
        result.addProperty("rollback", command);
        printJson(plan, revision, result);
        if (!printsJson) {
            session.println(summary + " revision " + revision + ". To roll back:");
            session.println("  " + command);
        }
        session.terminal().out().flush();
        rollback.complete();
    }

    private void printJson(ImportPlan plan, long revision, JsonObject result) throws IOException {
        if (printsJson) {
            result.addProperty("revision", revision);
            printer.printJson(plan, result);
        }
    }
}

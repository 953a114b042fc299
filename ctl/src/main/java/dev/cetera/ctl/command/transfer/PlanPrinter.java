package dev.cetera.ctl.command.transfer;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.cetera.console.service.ExportWriter;
import dev.cetera.console.value.LineDiff;
import dev.cetera.ctl.backup.revert.Step;
import dev.cetera.ctl.print.DiffPrinter;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.transfer.Change;
import dev.cetera.ctl.transfer.ImportPlan;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Prints the changes of a plan, as text or as JSON. Immutable.
record PlanPrinter(Session session, Values values) {
    /// Which values are shown beside the keys.
    enum Values {
        NONE,
        ALL_BUT_SECRETS,
        ALL
    }

    void printChanges(ImportPlan plan) throws IOException {
        plan.changes().forEach(change -> {
            session.println(action(change) + " " + GoStrconv.quote(change.key()));
            if (showsValue(change)) {
                var diff = LineDiff.ofValues(bytes(change.before()), bytes(change.after()));
                DiffPrinter.lines(diff).forEach(line -> session.println("    " + line));
            } else if (values != Values.NONE) {
                session.println("    (a secret; --secrets shows it)");
            }
        });
    }

    private static byte[] bytes(@Nullable ByteString value) {
        return value == null ? new byte[0] : value.toByteArray();
    }

    /// Returns the numbers of changes as a sentence's end.
    static String counts(ImportPlan plan) {
        return plan.count(Step.Action.CREATE) + " to create, " + plan.count(Step.Action.CHANGE) + " to change, "
                + plan.count(Step.Action.DELETE) + " to delete"
                + (plan.kept() == 0 ? "" : "; " + pluralize(plan.kept(), "key", "s") + " on one side only left alone")
                + (plan.leased() == 0 ? "" : "; " + pluralize(plan.leased(), "key", "s") + " with a lease left alone")
                + ".";
    }

    /// Prints one object with the changes and then the fields of `result`. The changes are streamed, because they may
    /// not fit into the heap.
    void printJson(ImportPlan plan, JsonObject result) throws IOException {
        var out = session.terminal().out();
        var isFirst = new AtomicBoolean(true);
        out.print("{\"changes\":[");
        plan.changes().forEach(change -> {
            out.print((isFirst.getAndSet(false) ? "" : ",") + "{\"action\":\"" + action(change) + '"');
            printField("key", change.key());
            if (showsValue(change)) {
                printField("before", change.before());
                printField("after", change.after());
            }
            out.print('}');
        });
        out.print("],\"kept\":" + plan.kept() + ",\"leased\":" + plan.leased());
        result.asMap().forEach((name, value) -> out.print(",\"" + name + "\":" + value));
        out.println('}');
    }

    private void printField(String name, @Nullable ByteString content) {
        if (content != null) {
            session.terminal().out().print(',');
            session.terminal().out().writeBytes(ExportWriter.field(name, content.toByteArray()));
        }
    }

    private boolean showsValue(Change change) {
        return values == Values.ALL || (values == Values.ALL_BUT_SECRETS && !Change.isSecret(change.key()));
    }

    private static String action(Change change) {
        return change.action().name().toLowerCase(Locale.ROOT);
    }
}

package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InputLines;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoSpace;
import java.io.IOException;
import java.util.Locale;
import java.util.Set;

/// The steps that the commands share which show a plan and ask before they apply it.
public final class PlanPrompt {
    private PlanPrompt() {}

    /// A plan has only the simple output format.
    static void requireSimpleFormat(Session session) throws CommandException {
        if (session.format() != Format.SIMPLE) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, session.flags().text("write-out") + " not supported as output format");
        }
    }

    /// Returns if the user agrees, or has given `--yes`.
    public static void confirm(Session session, String question) throws CommandException, IOException {
        if (session.flags().isTrue("yes")) {
            return;
        }
        var out = session.terminal().out();
        out.print(question + " [y/N] ");
        out.flush();
        var answer = new InputLines(session.terminal()).next();
        if (answer == null || !Set.of("y", "yes").contains(GoSpace.trim(answer).toLowerCase(Locale.ROOT))) {
            out.println();
            throw new CommandException(ExitCode.ERROR, "not confirmed, so nothing was changed; scripts can use --yes");
        }
    }
}

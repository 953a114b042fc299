package dev.cetera.ctl.command.cluster;

import dev.cetera.console.UsageReport;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.UsagePrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.UsageQuery;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The `top` command: a live view on a terminal, and otherwise one report. Stateless.
final class TopCommand {
    private static final int MAX_ROWS = 100;
    private static final long REFRESH_SECONDS = 2;
    private static final String CLEAR_SCREEN = "\033[H\033[2J";

    private TopCommand() {}

    static void run(Session session) throws CommandException, IOException {
        var printer = printer(session);
        var format = session.format();
        session.require(
                format == Format.SIMPLE || format == Format.TABLE || format == Format.JSON,
                "top supports the output formats simple, table and json");
        var report = query(session);
        if (format == Format.JSON) {
            session.println(printer.json(report));
        } else if (session.flags().isTrue("once")
                || session.terminal().console().get().isEmpty()) {
            session.out().print(printer.text(report));
        } else {
            show(session, printer.text(report));
            while (awaitRefresh()) {
                try {
                    show(session, printer.text(query(session)));
                } catch (CommandException e) {
                    show(session, "Error: " + e.getMessage() + "\n");
                }
            }
        }
    }

    private static UsagePrinter printer(Session session) throws CommandException {
        long rows = session.flags().number("limit");
        var sort = session.flags().text("sort");
        var order = Stream.of(UsagePrinter.Order.values())
                .filter(candidate -> candidate.name().toLowerCase(Locale.ROOT).equals(sort))
                .findFirst();
        session.require(session.args().isEmpty(), "top takes no arguments");
        session.require(rows >= 1 && rows <= MAX_ROWS, "--limit must be from 1 to " + MAX_ROWS + ", not " + rows);
        session.require(order.isPresent(), "--sort must be requests, read, written, events, time or keys");
        return new UsagePrinter(order.orElseThrow(), (int) rows);
    }

    private static void show(Session session, String text) {
        var out = session.out();
        out.print(CLEAR_SCREEN + text + "Press Ctrl-C to stop.\n");
        out.flush();
    }

    private static boolean awaitRefresh() {
        var timer = new CompletableFuture<Boolean>().completeOnTimeout(true, REFRESH_SECONDS, TimeUnit.SECONDS);
        return InterruptibleWait.untilSignalOr(timer) != InterruptibleWait.Reason.SIGNAL;
    }

    private static UsageReport query(Session session) throws CommandException, IOException {
        try {
            return UsageQuery.send(session.rpc(), session.target().endpoints(), session.timeout())
                    .orElseThrow(() -> new CommandException(
                            ExitCode.ERROR, "no member reports its usage; etcd members and older releases do not"));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }
}

package dev.cetera.ctl.command.kv;

import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.client.Client;
import dev.cetera.client.ClosedException;
import dev.cetera.client.CompactedException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.HistoryChangedException;
import dev.cetera.client.WatchIterator;
import dev.cetera.client.WatchOption;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.UsageException;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Exec;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InputLines;
import dev.cetera.ctl.session.ProtoMessages;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.golang.GoSpace;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/// The `watch` command, which runs one watch from the command line or any number in interactive mode.
public final class WatchCommand {
    public static final Command<Session> WATCH = Command.of(
            "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
            "Prints changes to a key or range as they happen",
            WatchCommand::run,
            Flag.bool("interactive", false, "read watch commands from standard input")
                    .withShorthand("i"),
            Flag.bool("prefix", false, "watch all keys that start with the given key"),
            Flag.number("rev", 0, "start at this revision; 0 for new changes only"),
            Flag.bool("progress-notify", false, "also print the periodic progress notifications"),
            Flag.bool("prev-kv", false, "also print the previous value with each event"));

    private WatchCommand() {}

    private static void run(Session session) throws CommandException, IOException, InterruptedException {
        var environment = session.terminal().environment();
        var environmentKeys = WatchArguments.keysFromEnvironment(environment);
        if (session.flags().isTrue("interactive")) {
            runInteractive(session, environmentKeys);
            return;
        }
        var arguments = WatchArguments.of(session.line(), session.rawArguments(), environment);
        runWatch(session, session.client(), arguments, new AtomicInteger());
        throw new CommandException(ExitCode.INTERRUPTED, "watch is canceled by the server");
    }

    /// Runs watch commands from standard input. As in etcdctl, the end of the input is an error.
    private static void runInteractive(Session session, List<String> environmentKeys)
            throws CommandException, IOException {
        SurplusArguments.reject("watch -i", session.args(), 0);
        for (var flag : WATCH.ownFlags()) {
            session.require(
                    flag.name().equals("interactive") || !session.flags().isSet(flag.name()),
                    "watch -i would ignore --" + flag.name() + "; give it in each line of the input");
        }
        var client = session.client();
        var progressRequests = new AtomicInteger();
        var in = new InputLines(session.terminal());
        for (var rawLine = in.next(); rawLine != null; rawLine = in.next()) {
            var line = GoSpace.trim(rawLine);
            var arguments = LineSplitter.split(line);
            if (arguments.equals(List.of("progress"))) {
                progressRequests.incrementAndGet();
                client.watch().requestProgress();
            } else if ((arguments.size() < 2 && environmentKeys.isEmpty()) || arguments.isEmpty()) {
                session.warn("Invalid command " + line + " (command type or key is not provided)");
            } else if (!arguments.getFirst().equals("watch")) {
                session.warn("Invalid command " + line + " (only support watch)");
            } else {
                startWatch(session, client, arguments.subList(1, arguments.size()), progressRequests);
            }
        }
        throw new CommandException(ExitCode.INVALID_INPUT, "Error reading watch request line: EOF");
    }

    private static void startWatch(
            Session session, Client client, List<String> arguments, AtomicInteger progressRequests)
            throws CommandException {
        WatchArguments watch;
        try {
            watch = WatchArguments.of(
                    CommandLine.flags(WATCH, arguments),
                    arguments,
                    session.terminal().environment());
        } catch (UsageException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
        var _ = Thread.ofVirtual().name("watch").start(() -> {
            try {
                runWatch(session, client, watch, progressRequests);
            } catch (CommandException e) {
                if (!e.isReported()) {
                    session.warn("Error: " + e.getMessage());
                }
                // As in etcdctl, a failed exec command terminates the process. So does a restore, which ends all
                // watches.
                Runtime.getRuntime().halt(e.exitCode().code());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /// Prints events until the watch ends.
    ///
    /// @param progressRequests counts the `progress` lines of interactive mode; each causes the next notification
    ///     to be printed
    private static void runWatch(
            Session session, Client client, WatchArguments arguments, AtomicInteger progressRequests)
            throws CommandException, InterruptedException {
        int earlierRequests = progressRequests.get();
        try (var batches =
                client.watch().open(arguments.keys(), arguments.option().withProgress())) {
            printBatches(session, batches, arguments, progressRequests, earlierRequests);
        } catch (HistoryChangedException e) {
            // etcdctl does not notice, and goes on. No event reports the writes that a restore has undone.
            throw new CommandException(
                    ExitCode.INTERRUPTED, e.text() + "; the watch may have missed changes, so read the keys again");
        } catch (ClosedException e) {
            // The program is exiting for another reason, which is reported separately.
            return;
        } catch (EtcdException e) {
            session.warn("watch was canceled (" + RpcException.goMessage(e) + ")");
            var cancelResponse = WatchResponse.newBuilder().setCanceled(true);
            if (e instanceof CompactedException compacted) {
                cancelResponse
                        .setHeader(ProtoMessages.header(compacted.header()))
                        .setCompactRevision(compacted.compactRevision());
            }
            session.print(KeyPrinter.watch(cancelResponse.build()));
        }
    }

    /// @param earlierRequests the number of progress requests before the watch
    private static void printBatches(
            Session session,
            WatchIterator batches,
            WatchArguments arguments,
            AtomicInteger progressRequests,
            int earlierRequests)
            throws CommandException, InterruptedException {
        int servedRequests = earlierRequests;
        while (batches.hasNext()) {
            var batch = batches.next();
            if (!batch.isProgress()) {
                printAndExec(session, ProtoMessages.watch(batch), arguments.exec());
            } else if (arguments.option().progress() == WatchOption.Progress.TOLD
                    || servedRequests < progressRequests.get()) {
                servedRequests = Math.min(servedRequests + 1, progressRequests.get());
                session.println("progress notify: " + batch.header().revision());
                session.print(KeyPrinter.watch(ProtoMessages.watch(batch)));
            }
        }
    }

    private static void printAndExec(Session session, WatchResponse response, List<String> exec)
            throws CommandException, InterruptedException {
        session.print(KeyPrinter.watch(response));
        if (exec.isEmpty()) {
            return;
        }
        for (var event : response.getEventsList()) {
            var failure = Exec.run(
                            session,
                            exec,
                            Map.of(
                                    "ETCD_WATCH_REVISION",
                                    String.valueOf(response.getHeader().getRevision()),
                                    "ETCD_WATCH_EVENT_TYPE",
                                    GoStrconv.quote(event.getType().name()),
                                    "ETCD_WATCH_KEY",
                                    GoStrconv.quote(event.getKv().getKey()),
                                    "ETCD_WATCH_VALUE",
                                    GoStrconv.quote(event.getKv().getValue())))
                    .failure();
            if (!failure.isEmpty()) {
                var quoted = exec.stream().map(GoStrconv::quote).collect(Collectors.joining(" ", "[", "]"));
                session.warn("command " + quoted + " error (" + failure + ")");
                throw CommandException.alreadyReported(ExitCode.ERROR);
            }
        }
    }
}

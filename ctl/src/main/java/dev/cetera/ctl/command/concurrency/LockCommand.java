package dev.cetera.ctl.command.concurrency;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.EtcdException;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.KeyPrinter;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.Signals;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// The `lock` command, which holds a lock until a given program exits or, without a program, until a signal arrives.
/// It fails if the lock is lost before that.
public final class LockCommand {
    public static final Command<Session> LOCK = Command.of(
            "lock <lockname> [exec-command arg1 arg2 ...]",
            "Holds a lock while a command runs, or until interrupted",
            LockCommand::run,
            Flag.number("ttl", 10, "TTL of the lock's lease, in seconds; a longer outage ends the command"));

    private LockCommand() {}

    private static void run(Session session) throws CommandException, IOException, InterruptedException {
        var arguments = session.args();
        session.require(!arguments.isEmpty(), "lock takes a lock name argument and an optional command to execute.");
        long seconds = session.flags().number("ttl");
        var ttl = seconds > 0 ? Duration.ofSeconds(seconds) : dev.cetera.client.concurrency.Session.DEFAULT_TTL;
        var _ = session.target(); // may prompt for a password, and a terminal read is not interruptible
        // Handle signals from the first step on. Otherwise a newly granted lease would outlive the process.
        try (var _ = Signals.withGracePeriod();
                var leaseSession = InterruptibleWait.interruptibly(
                        () -> dev.cetera.client.concurrency.Session.open(session.client(), ttl))) {
            var lock = InterruptibleWait.interruptibly(
                    () -> new Mutex(leaseSession, Session.key(arguments.getFirst())).lock());
            if (arguments.size() > 1) {
                var lost = lock.lost()
                        .thenApply(cause ->
                                leaseSession.isAlive() ? "the key " + lock.key().string() + " is gone" : cause.text());
                exec(
                        session,
                        lock,
                        new GuardedCommand(leaseSession, ttl, lost),
                        arguments.subList(1, arguments.size()));
            } else {
                hold(session, lock);
            }
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.ERROR, RpcException.goMessage(e));
        }
    }

    private static void exec(Session session, Mutex.Held lock, GuardedCommand guard, List<String> command)
            throws CommandException, IOException, InterruptedException {
        var environment = Map.of(
                GuardedCommand.KEY_VARIABLE, lock.key().string(), "ETCD_LOCK_REV", String.valueOf(lock.revision()));
        // Defer signals while the child runs, so that it does not outlive the lock. They are not deferred for the
        // unlock, which can block for the lease's TTL if no member responds.
        var outcome = InterruptibleWait.uninterruptibly(() -> guard.run(command, environment));
        lock.unlock();
        if (outcome.code() != 0) {
            throw session.has(Feature.CTL_LOCK_EXIT_CODE)
                    ? CommandException.ofChild(outcome)
                    : new CommandException(ExitCode.ERROR, outcome.failure());
        }
    }

    private static void hold(Session session, Mutex.Held lock) throws CommandException, IOException {
        var request = RangeRequest.newBuilder()
                .setKey(com.google.protobuf.ByteString.copyFrom(lock.key().buffer()))
                .build();
        var response = session.awaitIdempotent(KVGrpc.getRangeMethod(), request);
        if (response.getKvsCount() == 0) {
            throw new CommandException(ExitCode.ERROR, "lock lost on init");
        }
        session.print(KeyPrinter.range(response));
        switch (InterruptibleWait.untilSignalOr(lock.lost())) {
            case SIGNAL -> lock.unlock();
            case COMPLETED -> throw new CommandException(ExitCode.ERROR, "session expired");
        }
    }
}

package dev.cetera.ctl.command.concurrency;

import dev.cetera.client.concurrency.Session;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Exec;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.ProcessTree;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Runs the command of `lock`, and ends it and its descendants before the lease can expire. Confined to one thread.
///
/// The last tenth of the TTL, and at most 5 s, is the time for that. An earlier start would let a change of leader end
/// the command, and a later SIGKILL would let it run beside the next holder.
///
/// @param ttl the requested TTL; members may have granted more
/// @param lost completes with the cause if the lock is lost
record GuardedCommand(Session session, Duration ttl, CompletableFuture<String> lost) {
    /// The variable with the lock's key, which includes the ID of its lease.
    static final String KEY_VARIABLE = "ETCD_LOCK_KEY";

    private static final Duration MAX_ENDING_TIME = Duration.ofSeconds(5);

    /// The most by which [Session#remaining] ends before the lease.
    private static final Duration SESSION_MARGIN = Duration.ofMillis(500);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /// @throws CommandException if the lock was lost, whatever the command's outcome
    Exec.Outcome run(List<String> command, Map<String, String> environment)
            throws CommandException, InterruptedException {
        var endingTime = Collections.min(List.of(ttl.dividedBy(10), MAX_ENDING_TIME));
        var notice = Collections.max(List.of(endingTime.minus(SESSION_MARGIN), Duration.ZERO));
        if (!timeLeft(notice).isPositive()) {
            throw failure("the command was not started");
        }
        try (var processes = ProcessTree.start(command, environment, KEY_VARIABLE)) {
            for (var left = timeLeft(notice); left.isPositive(); left = timeLeft(notice)) {
                var outcome = processes.await(Collections.min(List.of(left, POLL_INTERVAL)));
                // This process may have been paused while the command went on.
                if (outcome.isPresent() && session.isAlive() && !lost.isDone()) {
                    return outcome.get();
                }
            }
            // The rest is for SIGKILL to take effect.
            var survivors = processes.end(endingTime.multipliedBy(4).dividedBy(5));
            throw failure(survivors.isEmpty() ? "the command was ended" : "could not end the processes " + survivors);
        } catch (IOException e) {
            return Exec.Outcome.ofError(e);
        }
    }

    private Duration timeLeft(Duration notice) {
        return lost.isDone() ? Duration.ZERO : session.remaining().minus(notice);
    }

    private CommandException failure(String result) {
        var cause = lost.getNow("its lease was not renewed in time");
        // Probably no member responds, so the exit must not wait for a revocation.
        if (session.state() != Session.State.RENEWING) {
            session.orphan();
            result += "; a higher --ttl outlasts a longer outage";
        }
        return new CommandException(ExitCode.ERROR, "session expired: the lock is lost (" + cause + "); " + result);
    }
}

package dev.cetera.ctl.session;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/// A command and its descendants, which can be ended together. Confined to one thread.
///
/// A process group of its own would cost the command its terminal, and a descendant could leave it. Instead this
/// process adopts the orphans, on Linux. So the tree is all below this process, except the children that it had before,
/// such as that of a shell's `> >(tee log)`.
public final class ProcessTree implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /// A process survives SIGKILL if it belongs to another user, or while it waits in the kernel.
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

    /// False while a command runs inside another program, whose children it must neither reap nor end.
    private static volatile boolean ownsProcess;

    private final Set<ProcessHandle> unrelated;
    private final Exec.Child command;

    /// The processes that were last seen, parents first.
    private Set<ProcessHandle> members;

    private ProcessTree(Set<ProcessHandle> unrelated, Exec.Child command) {
        this.unrelated = unrelated;
        this.command = command;
        this.members = ProcessHandle.of(command.pid()).map(Set::of).orElse(Set.of());
    }

    /// Declares that nothing but the command line starts children in this process, so that it may adopt orphans.
    public static void claimProcess() {
        ownsProcess = true;
    }

    private static boolean canAdopt() {
        return ownsProcess && Exec.HAS_POSIX_SPAWN;
    }

    /// Starts a command as [Exec#start] does.
    public static ProcessTree start(List<String> command, Map<String, String> extraEnvironment) throws IOException {
        var unrelated = ProcessHandle.current().children().collect(Collectors.toSet());
        adoptOrphans(true);
        try {
            return new ProcessTree(unrelated, Exec.start(command, extraEnvironment));
        } catch (IOException e) {
            adoptOrphans(false);
            throw e;
        }
    }

    private static void adoptOrphans(boolean enabled) {
        if (canAdopt()) {
            PosixSpawn.adoptOrphans(enabled);
        }
    }

    private void reapOrphans() {
        if (canAdopt()) {
            PosixSpawn.reapChildrenExcept(command.pid());
        }
    }

    /// Waits for the command's end, and returns empty at the timeout. Orphans that have ended are zombies until the
    /// next call.
    public Optional<Exec.Outcome> await(Duration timeout) throws InterruptedException {
        reapOrphans();
        try {
            return Optional.of(command.outcome().get(timeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(Exec.Outcome.ofError(e));
        }
    }

    /// Sends SIGTERM to each process, and SIGKILL to all that exist after the grace period. Parents go first, so that
    /// no script starts its next step.
    ///
    /// @return the IDs of the processes that could not be ended
    public List<Long> end(Duration grace) throws InterruptedException {
        long killNanos = System.nanoTime() + grace.toNanos();
        refresh();
        members.forEach(ProcessHandle::destroy);
        while (!members.isEmpty() && System.nanoTime() - killNanos < KILL_TIMEOUT.toNanos()) {
            if (System.nanoTime() - killNanos >= 0) {
                members.forEach(ProcessHandle::destroyForcibly);
            }
            Thread.sleep(POLL_INTERVAL);
            // In this order: a process that forks and exits during the listing still shows, as a zombie.
            reapOrphans();
            refresh();
        }
        return members.stream().map(ProcessHandle::pid).toList();
    }

    /// Starts from the earlier members too, because without adoption an orphan gets another parent.
    private void refresh() {
        // One listing serves all members, because there may be little time.
        var childrenByParent = ProcessHandle.allProcesses()
                .collect(Collectors.groupingBy(
                        process -> process.parent().map(ProcessHandle::pid).orElse(0L)));
        var pending = new ArrayDeque<>(members);
        if (canAdopt()) {
            pending.addAll(childrenByParent.getOrDefault(ProcessHandle.current().pid(), List.of()));
        }
        members = new LinkedHashSet<>();
        while (!pending.isEmpty()) {
            var process = pending.remove();
            if (!unrelated.contains(process) && process.isAlive() && members.add(process)) {
                pending.addAll(childrenByParent.getOrDefault(process.pid(), List.of()));
            }
        }
    }

    /// Leaves the remaining processes running.
    @Override
    public void close() {
        adoptOrphans(false);
    }
}

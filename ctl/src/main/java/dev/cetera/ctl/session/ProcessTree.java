package dev.cetera.ctl.session;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A command and its descendants, which can be ended together. Confined to one thread.
///
/// A process group of its own would cost the command its terminal, and a descendant could leave it. Instead this
/// process adopts the orphans, on Linux. So the tree is all below this process, except the children that it had before,
/// such as that of a shell's `> >(tee log)`. There, a [Watchdog] also ends the tree if this process is killed.
public final class ProcessTree implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /// A process survives SIGKILL if it belongs to another user, or while it waits in the kernel.
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

    /// False while a command runs inside another program, whose children it must neither reap nor end.
    private static volatile boolean ownsProcess;

    private final Set<ProcessHandle> unrelated;
    private final Exec.Child command;
    private final @Nullable Watchdog watchdog;

    /// The processes that were last seen, parents first.
    private Set<ProcessHandle> members;

    private ProcessTree(Set<ProcessHandle> unrelated, Exec.Child command, @Nullable Watchdog watchdog) {
        this.watchdog = watchdog;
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
    ///
    /// @param uniqueVariable the name of an extra variable whose value no other process has
    public static ProcessTree start(List<String> command, Map<String, String> extraEnvironment, String uniqueVariable)
            throws IOException {
        var watchdog = canAdopt() ? new Watchdog(uniqueVariable + "=" + extraEnvironment.get(uniqueVariable)) : null;
        var unrelated = ProcessHandle.current().children().collect(Collectors.toSet());
        adoptOrphans(true);
        try {
            return new ProcessTree(unrelated, Exec.start(command, extraEnvironment), watchdog);
        } catch (IOException e) {
            adoptOrphans(false);
            if (watchdog != null) {
                watchdog.dismiss();
            }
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
        if (watchdog != null) {
            watchdog.watch(roots());
        }
    }

    /// Returns the IDs of the command and the adopted orphans. The kernel gives the orphans to the first thread, whose
    /// list costs far less than one of all processes.
    private Set<Long> roots() {
        var adoptedChildren =
                Path.of("/proc/self/task/" + ProcessHandle.current().pid() + "/children");
        var roots = new HashSet<Long>();
        try {
            Stream.of(Files.readString(adoptedChildren).split(" "))
                    .filter(pid -> !pid.isBlank())
                    .forEach(pid -> roots.add(Long.valueOf(pid)));
        } catch (IOException _) {
            // This kernel has no such list, so the watchdog finds orphans only by their variable.
        }
        unrelated.forEach(process -> roots.remove(process.pid()));
        if (!command.outcome().isDone()) {
            roots.add(command.pid());
        }
        return roots;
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

    /// Leaves the remaining processes running if the command has ended.
    @Override
    public void close() {
        adoptOrphans(false);
        if (watchdog != null && command.outcome().isDone()) {
            watchdog.dismiss();
        } else if (watchdog != null) {
            watchdog.trigger();
        }
    }
}

package dev.cetera.ctl.session;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// A process that kills a [ProcessTree] if this process ends first, even by SIGKILL. It notices that by the end of its
/// standard input, and is a shell because a second JVM would double the memory and the start time.
///
/// The orphans of a dead process get another parent, so the watchdog finds them in two ways: by the IDs that it was
/// last given, and by a variable that they inherit. Needs [PosixSpawn]. Confined to one thread.
final class Watchdog {
    /// Uses only the shell's own commands, because the image has few programs. It stops each process before it looks
    /// for its children, so that none can start another unseen. Processes that are older than the watchdog are
    /// skipped.
    private static final String SCRIPT = """
            trap '' HUP INT TERM
            exec >/dev/null 2>&1
            variable=$1 roots= found=
            while read -r line; do roots=$line; done

            load() {
                text=
                while read -r line || [ -n "$line" ]; do text="$text$line"; done <"/proc/$1"
            }
            describe() {
                load "$1/stat" && set -- ${text##*) } && [ $# -ge 20 ] && parent=$2 started=${20}
            }
            contains() {
                case $1 in *"$2"*) ;; *) false ;; esac
            }

            describe $$
            since=$started passes=2
            while [ $((passes -= 1)) -ge 0 ]; do
                for path in /proc/[0-9]*; do
                    pid=${path#/proc/}
                    if contains "$found " " $pid " || ! describe "$pid" || [ "$started" -lt "$since" ]; then
                        continue
                    fi
                    if contains " $roots " " $pid " || contains "$found " " $parent " ||
                        { load "$pid/environ" && contains "$text" "$variable"; }; then
                        kill -STOP "$pid" && passes=1
                        found="$found $pid"
                    fi
                done
            done
            kill -KILL $found
            """;

    private final PosixSpawn.Piped process;
    private final Optional<ProcessHandle> handle;
    private Set<Long> roots = Set.of();

    /// Starts the watchdog, which must precede the command.
    ///
    /// @param variable a `NAME=value` that no process outside the tree has
    Watchdog(String variable) throws IOException {
        process = PosixSpawn.startDetached(List.of("/bin/sh", "-c", SCRIPT, "watchdog", variable));
        handle = ProcessHandle.of(process.pid());
    }

    /// Sets the processes to kill with their descendants. They must be children of this process, so that their IDs are
    /// not reused while it is paused.
    void watch(Set<Long> pids) {
        if (!pids.equals(roots)) {
            roots = pids;
            PosixSpawn.write(
                    process.input(), pids.stream().map(String::valueOf).collect(Collectors.joining(" ", "", "\n")));
        }
    }

    /// Makes the watchdog kill the processes now.
    void trigger() {
        PosixSpawn.close(process.input());
    }

    /// Ends the watchdog, and leaves the processes running.
    void dismiss() {
        if (handle.filter(ProcessHandle::destroyForcibly).isPresent()) {
            var _ = PosixSpawn.await(process.pid());
        }
        PosixSpawn.close(process.input());
    }
}

package dev.cetera.ctl.session;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.cetera.golang.RawText;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Starts and awaits processes through the C library, on Linux on x86-64 and aarch64. `ProcessBuilder` closes inherited
/// descriptors, passes only text, and reports a signal like an exit code. Stateless.
@SuppressWarnings("restricted") // this class exists to make native calls
final class PosixSpawn {
    private static final int SIGHUP = 1;
    private static final int SIGINT = 2;
    private static final int SIGCHLD = 17;
    private static final int SIG_DFL = 0;
    private static final int ENOEXEC = 8;
    private static final int O_RDONLY = 0;
    private static final int NO_PIPE = -1;
    private static final int WNOHANG = 1;
    private static final int WEXITED = 4;
    private static final int WNOWAIT = 0x0100_0000;
    private static final int P_ALL = 0;
    private static final int SI_PID_OFFSET = 16;
    private static final int PR_SET_CHILD_SUBREAPER = 36;
    private static final int POSIX_SPAWN_SETSIGDEF = 4;
    private static final int POSIX_SPAWN_SETSIGMASK = 8;
    private static final int POSIX_SPAWN_SETSID = 0x80;

    /// More than the size of any of the opaque structures and messages.
    private static final int STRUCT_BYTES = 1024;

    /// Covers the descriptors that other threads open while a process is being started.
    private static final int DESCRIPTOR_MARGIN = 64;

    /// One signature serves all functions, because linking each takes time. On these platforms, integers and pointers
    /// are passed in the same registers, and a function ignores those that it does not declare.
    private static final MethodHandle CALL = Linker.nativeLinker()
            .downcallHandle(
                    FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    private PosixSpawn() {}

    /// The JVM installs no handler for a signal that is ignored.
    static void stopIgnoringInterrupts() {
        call("signal", SIGINT, SIG_DFL);
    }

    /// The JVM can raise only signals that it handles.
    static void raiseWithDefaultAction(int signal) {
        call("signal", signal, SIG_DFL);
        call("raise", signal);
    }

    /// Starts a process that reads `/dev/null`, and returns its ID. All strings are [RawText].
    ///
    /// @param descriptors those that it inherits besides standard output and standard error
    /// @throws IOException with Go's message
    static int start(String file, List<String> command, List<String> environment, Set<Integer> descriptors)
            throws IOException {
        return start(file, command, environment, descriptors, NO_PIPE);
    }

    /// A process, and the descriptor that writes to its standard input.
    record Piped(int pid, int input) {}

    /// Starts a process without variables in a session of its own, which the signals for this process's group and
    /// terminal do not reach. No later child inherits its input.
    static Piped startDetached(List<String> command) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var ends = arena.allocate(JAVA_INT, 2);
            if ((int) call("pipe", ends.address()) != 0) {
                throw new IOException("pipe: too many open files");
            }
            int readEnd = ends.getAtIndex(JAVA_INT, 0);
            int writeEnd = ends.getAtIndex(JAVA_INT, 1);
            try {
                return new Piped(start(command.getFirst(), command, List.of(), Set.of(), readEnd), writeEnd);
            } catch (IOException e) {
                close(writeEnd);
                throw e;
            } finally {
                close(readEnd);
            }
        }
    }

    /// Writes ASCII text to a pipe, unless its reader has ended.
    static void write(int pipe, String text) {
        try (var arena = Arena.ofConfined()) {
            call("write", pipe, string(arena, text), text.length());
        }
    }

    static void close(int descriptor) {
        call("close", descriptor);
    }

    /// @param pipe the standard input of a detached process, or [#NO_PIPE]
    private static int start(
            String file, List<String> command, List<String> environment, Set<Integer> descriptors, int pipe)
            throws IOException {
        try (var arena = Arena.ofConfined()) {
            // If the caller has left SIGCHLD ignored, the kernel would discard the exit status.
            call("signal", SIGCHLD, SIG_DFL);
            var pid = arena.allocate(JAVA_INT);
            long actions = fileActions(arena, descriptors, pipe);
            long attributes = signalAttributes(arena, pipe == NO_PIPE ? 0 : POSIX_SPAWN_SETSID);
            long argv = strings(arena, command);
            long envp = strings(arena, environment);
            int error = (int) call("posix_spawn", pid.address(), string(arena, file), actions, attributes, argv, envp);
            call("posix_spawn_file_actions_destroy", actions);
            call("posix_spawnattr_destroy", attributes);
            if (error == ENOEXEC && !file.equals("/bin/sh")) {
                // A script without an interpreter line, which execvp(3) would run too.
                var shellCommand = new ArrayList<>(List.of("/bin/sh", file));
                shellCommand.addAll(command.subList(1, command.size()));
                return start("/bin/sh", shellCommand, environment, descriptors, pipe);
            }
            if (error != 0) {
                throw new IOException("fork/exec " + file + ": " + message("strerror", error));
            }
            return pid.get(JAVA_INT, 0);
        }
    }

    private static long fileActions(Arena arena, Set<Integer> inherited, int pipe) {
        long actions = struct(arena);
        call("posix_spawn_file_actions_init", actions);
        if (pipe == NO_PIPE) {
            call("posix_spawn_file_actions_addopen", actions, 0, string(arena, "/dev/null"), O_RDONLY);
        } else {
            call("posix_spawn_file_actions_adddup2", actions, pipe, 0);
        }
        // The JVM opens its files and sockets without O_CLOEXEC.
        int highest = 0;
        for (var name : Objects.requireNonNullElse(new File("/proc/self/fd").list(), new String[0])) {
            highest = Math.max(highest, Integer.parseInt(name));
        }
        for (int descriptor = 3; descriptor <= highest + DESCRIPTOR_MARGIN; descriptor++) {
            if (!inherited.contains(descriptor)) {
                call("posix_spawn_file_actions_addclose", actions, descriptor);
            }
        }
        return actions;
    }

    /// As in Go, no signal is blocked, and only SIGHUP and SIGINT stay ignored.
    private static long signalAttributes(Arena arena, int flags) {
        long attributes = struct(arena);
        long signals = struct(arena);
        call("posix_spawnattr_init", attributes);
        call("sigemptyset", signals);
        call("posix_spawnattr_setsigmask", attributes, signals);
        call("sigfillset", signals);
        call("sigdelset", signals, SIGHUP);
        call("sigdelset", signals, SIGINT);
        call("posix_spawnattr_setsigdefault", attributes, signals);
        call("posix_spawnattr_setflags", attributes, flags | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
        return attributes;
    }

    /// Sets whether this process becomes the parent of its orphaned descendants.
    static void adoptOrphans(boolean enabled) {
        call("prctl", PR_SET_CHILD_SUBREAPER, enabled ? 1 : 0);
    }

    /// Discards the status of the children that have ended, except the one for which [#await] waits.
    static void reapChildrenExcept(long awaitedPid) {
        try (var arena = Arena.ofConfined()) {
            var info = arena.allocate(STRUCT_BYTES, Long.BYTES);
            while (true) {
                call("waitid", P_ALL, 0, info.fill((byte) 0).address(), WEXITED | WNOHANG | WNOWAIT);
                int pid = info.get(JAVA_INT, SI_PID_OFFSET);
                if (pid == 0 || pid == awaitedPid) {
                    return;
                }
                call("waitpid", pid, 0, WNOHANG);
            }
        }
    }

    /// Waits for the end of a process.
    static Exec.Outcome await(int pid) {
        try (var arena = Arena.ofConfined()) {
            var result = arena.allocate(JAVA_INT);
            int ended = 0;
            while (ended == 0) {
                ended = (int) call("waitpid", pid, result.address());
                if (ended < 0) {
                    // Returns 0 if a signal has only interrupted the wait.
                    ended = (int) call("waitpid", pid, result.address(), WNOHANG);
                }
            }
            if (ended < 0) {
                return new Exec.Outcome(1, "wait: no child processes");
            }
            int status = result.get(JAVA_INT, 0);
            int signal = status & 0x7f;
            var coreNote = (status & 0x80) == 0 ? "" : " (core dumped)";
            return signal == 0
                    ? Exec.Outcome.ofExit(status >> 8)
                    : new Exec.Outcome(255, "signal: " + message("strsignal", signal) + coreNote);
        }
    }

    /// Returns the C library's text in Go's form, which begins in lowercase unless it begins with an acronym.
    private static String message(String function, int number) {
        var text = MemorySegment.ofAddress(call(function, number))
                .reinterpret(STRUCT_BYTES)
                .getString(0);
        return Character.isLowerCase(text.charAt(1)) ? Character.toLowerCase(text.charAt(0)) + text.substring(1) : text;
    }

    private static long struct(Arena arena) {
        return arena.allocate(STRUCT_BYTES, Long.BYTES).address();
    }

    private static long string(Arena arena, String text) {
        var bytes = RawText.bytes(text).toByteArray();
        return arena.allocate(bytes.length + 1L)
                .copyFrom(MemorySegment.ofArray(bytes))
                .address();
    }

    private static long strings(Arena arena, List<String> texts) {
        var pointers = new long[texts.size() + 1];
        for (int i = 0; i < texts.size(); i++) {
            pointers[i] = string(arena, texts.get(i));
        }
        return arena.allocateFrom(JAVA_LONG, pointers).address();
    }

    private static long call(String function, long... arguments) {
        var address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
        var padded = Arrays.copyOf(arguments, 6);
        try {
            return (long) CALL.invokeExact(address, padded[0], padded[1], padded[2], padded[3], padded[4], padded[5]);
        } catch (Throwable e) {
            throw new IllegalStateException("a system call cannot throw", e);
        }
    }
}

package dev.cetera.embed;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.cetera.logs.Log;
import dev.cetera.logs.Logs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Notifies systemd that the server is ready, through the socket that systemd names in the environment. Immutable.
final class SystemdNotifier {
    private static final Log LOG = Log.of("etcdmain");
    private static final String SOCKET = "NOTIFY_SOCKET";
    /// Device and inode of what leads to systemd's journal, `8:1234`.
    private static final String JOURNAL = "JOURNAL_STREAM";
    /// systemd gives it to every service.
    private static final String INVOCATION = "INVOCATION_ID";
    private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;
    private static final int MSG_DONTWAIT = 0x40;
    private static final int EINTR = 4;

    private final @Nullable String socket;
    private final String journal;
    private final boolean service;

    private SystemdNotifier(@Nullable String socket, String journal, boolean service) {
        this.socket = socket;
        this.journal = journal;
        this.service = service;
    }

    static SystemdNotifier of(Map<String, String> environment) {
        var socket = environment.getOrDefault(SOCKET, "");
        return new SystemdNotifier(
                socket.isEmpty() ? null : socket,
                environment.getOrDefault(JOURNAL, ""),
                environment.containsKey(INVOCATION));
    }

    /// Who reads this program's standard error: the variable alone doesn't say, for it is handed on to whatever a
    /// service starts.
    Logs.Reader errorsReader() {
        if (journal.isEmpty()) {
            return Logs.Reader.ANYBODY;
        }
        try {
            var file = Files.readAttributes(STANDARD_ERROR, "unix:dev,ino");
            boolean same = journal.equals(file.get("dev") + ":" + file.get("ino"));
            return same ? Logs.Reader.JOURNAL : Logs.Reader.ANYBODY;
        } catch (IOException | UnsupportedOperationException unknown) {
            return Logs.Reader.ANYBODY;
        }
    }

    /// Says that the member serves.
    void ready() {
        if (socket != null) {
            tell("READY=1", 0);
        } else if (service) {
            LOG.error("forgot to set Type=notify in systemd service file?");
        }
    }

    /// Says that it is about to end, unless that would have to wait: nobody needs it.
    void stopping() {
        if (socket != null) {
            tell("STOPPING=1", MSG_DONTWAIT);
        }
    }

    private void tell(String state, int flags) {
        var name = String.valueOf(socket);
        if (!send(name, state, flags)) {
            LOG.error("failed to notify systemd for readiness: " + name + " cannot be reached");
        }
    }

    /// The JDK has no datagrams between local sockets, the C library has. Netty has them in a library of its own,
    /// which it must write to a file and execute, and a hardened service may do that nowhere.
    ///
    /// @param name a path, or a name after an `@` that is in no directory
    /// @return false when nobody has taken it
    @SuppressWarnings("restricted") // the C library's functions have exactly these types
    private static boolean send(String name, String state, int flags) {
        var linker = Linker.nativeLinker();
        var library = linker.defaultLookup();
        var open = linker.downcallHandle(
                library.findOrThrow("socket"), FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
        var sendTo = linker.downcallHandle(
                library.findOrThrow("sendto"),
                FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT),
                Linker.Option.captureCallState("errno"));
        var close = linker.downcallHandle(library.findOrThrow("close"), FunctionDescriptor.of(JAVA_INT, JAVA_INT));
        try (var arena = Arena.ofConfined()) {
            var text = arena.allocateFrom(JAVA_BYTE, state.getBytes(StandardCharsets.UTF_8));
            var address = address(name, arena);
            int descriptor = (int) open.invokeExact((int) AF_UNIX, SOCK_DGRAM, 0); // if it fails, so does the rest
            var layout = Linker.Option.captureStateLayout();
            var callState = arena.allocate(layout);
            long errno = layout.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
            long sent;
            do {
                sent = (long) sendTo.invokeExact(
                        callState, descriptor, text, text.byteSize(), flags, address, (int) address.byteSize());
            } while (sent < 0 && callState.get(JAVA_INT, errno) == EINTR);
            int _ = (int) close.invokeExact(descriptor);
            return sent == text.byteSize();
        } catch (Throwable impossible) {
            throw new IllegalStateException("a system call cannot throw", impossible);
        }
    }

    /// The family, then the path.
    private static MemorySegment address(String name, Arena arena) {
        var path = (name.startsWith("@") ? "\0" + name.substring(1) : name).getBytes(StandardCharsets.UTF_8);
        var address = arena.allocate(Short.BYTES + path.length, Short.BYTES);
        address.set(JAVA_SHORT, 0, AF_UNIX);
        MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
        return address;
    }
}

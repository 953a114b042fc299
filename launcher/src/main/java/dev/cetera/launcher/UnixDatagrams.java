package dev.cetera.launcher;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;

/// Sends datagrams to Unix domain sockets through the C library. The JDK cannot send them, and Netty needs a native
/// library that it must write to a file and execute, which a hardened service may not be allowed to do. Stateless.
final class UnixDatagrams {
    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;
    private static final int EINTR = 4;

    private static final MethodHandle SOCKET =
            nativeFunction("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
    private static final MethodHandle SEND_TO = nativeFunction(
            "sendto",
            FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.captureCallState("errno"));
    private static final MethodHandle CLOSE = nativeFunction("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    private UnixDatagrams() {}

    @SuppressWarnings("restricted") // the descriptors match the C signatures
    private static MethodHandle nativeFunction(String name, FunctionDescriptor signature, Linker.Option... options) {
        var linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature, options);
    }

    /// Sends one datagram, and returns whether the socket accepted it.
    ///
    /// @param name a path, or `@` and a name in the abstract namespace
    static boolean send(String name, byte[] datagram, int flags) {
        try (var arena = Arena.ofConfined()) {
            var data = arena.allocateFrom(JAVA_BYTE, datagram);
            var address = address(name, arena);
            int descriptor = (int) SOCKET.invokeExact((int) AF_UNIX, SOCK_DGRAM, 0); // on failure, sendto fails too
            var layout = Linker.Option.captureStateLayout();
            var callState = arena.allocate(layout);
            long errnoOffset = layout.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
            long sentBytes;
            do {
                sentBytes = (long) SEND_TO.invokeExact(
                        callState, descriptor, data, data.byteSize(), flags, address, (int) address.byteSize());
            } while (sentBytes < 0 && callState.get(JAVA_INT, errnoOffset) == EINTR);
            int _ = (int) CLOSE.invokeExact(descriptor);
            return sentBytes == data.byteSize();
        } catch (Throwable e) {
            throw new IllegalStateException("a system call cannot throw", e);
        }
    }

    /// Builds a `sockaddr_un`: the address family followed by the path.
    private static MemorySegment address(String name, Arena arena) {
        var path = (name.startsWith("@") ? "\0" + name.substring(1) : name).getBytes(StandardCharsets.UTF_8);
        var address = arena.allocate(Short.BYTES + path.length, Short.BYTES);
        address.set(JAVA_SHORT, 0, AF_UNIX);
        MemorySegment.copy(path, 0, address, JAVA_BYTE, Short.BYTES, path.length);
        return address;
    }
}

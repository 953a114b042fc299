package dev.cetera.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;

/// Linux system calls for file I/O. They are called directly for three reasons. The JDK offers neither bbolt's flock(2)
/// nor etcd's open file description locks. A JDK channel closes its file, and so drops its locks, when the calling
/// thread is interrupted. And a direct call is cheaper.
///
/// The constants are the same on x86-64 and aarch64. Stateless.
@SuppressWarnings("restricted") // this class exists to make native calls
final class Posix {
    static final boolean AVAILABLE = isKnownLinux();

    static final int O_RDONLY = 0;
    static final int O_RDWR = 2;
    static final int O_CREAT = 0x40;
    static final int O_EXCL = 0x80;
    private static final int O_CLOEXEC = 0x80000;

    private static final int ENOENT = 2;
    private static final int EINTR = 4;
    private static final int EAGAIN = 11;
    private static final int EACCES = 13;
    private static final int EEXIST = 17;
    private static final int ENOSPC = 28;
    private static final int ENOTSUP = 95;
    private static final int EDQUOT = 122;

    private static final int LOCK_EX = 2;
    private static final int LOCK_NB = 4;
    private static final int LOCK_UN = 8;
    private static final int F_OFD_SETLK = 37;
    private static final int F_SETSIG = 10;
    private static final int F_SETLEASE = 1024;
    private static final short F_WRLCK = 1;
    private static final short F_UNLCK = 2;
    private static final int SIGURG = 23;
    private static final long FLOCK_BYTES = 32;
    private static final int SEEK_END = 2;
    private static final int PROT_READ = 1;
    private static final int MAP_SHARED = 1;
    private static final int MADV_RANDOM = 1;

    private static final int ALLOCATE_ATTEMPTS = 3;

    private static final MemoryLayout CALL_STATE = Linker.Option.captureStateLayout();
    static final long ERRNO_OFFSET = CALL_STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

    private Posix() {}

    /// Links the system calls eagerly.
    static void link() {
        var _ = Handles.OPEN;
    }

    /// The functions of the C library, which are linked on first use.
    ///
    /// Linking generates classes for each signature, which takes a cold JVM about 20 ms. So all functions share
    /// two. That is valid on x86-64 and aarch64, where the first six integer and pointer arguments are passed in
    /// the same registers whatever their width, and a function ignores those that it does not declare. Only the
    /// lower half of an `int` result is defined.
    private static final class Handles {
        private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
        private static final Linker.Option ERRNO_OFFSET = Linker.Option.captureCallState("errno");

        /// Declared as variadic for open(2) and fcntl(2), which makes no difference to the others.
        private static final MethodHandle INTEGER_CALL = Linker.nativeLinker()
                .downcallHandle(
                        FunctionDescriptor.of(LONG, LONG, LONG, LONG, LONG, LONG, LONG),
                        Linker.Option.firstVariadicArg(2),
                        ERRNO_OFFSET);

        /// The signature of pread(2) and pwrite(2). The buffer is a segment, so that it cannot be freed during a call.
        static final MethodHandle BUFFER_CALL = Linker.nativeLinker()
                .downcallHandle(FunctionDescriptor.of(LONG, LONG, ValueLayout.ADDRESS, LONG, LONG), ERRNO_OFFSET);

        static final MemorySegment OPEN = find("open");
        static final MemorySegment CLOSE = find("close");
        static final MemorySegment PREAD = find("pread");
        static final MemorySegment PWRITE = find("pwrite");
        static final MemorySegment LSEEK = find("lseek");
        static final MemorySegment FTRUNCATE = find("ftruncate");
        static final MemorySegment FALLOCATE = find("fallocate");
        static final MemorySegment FDATASYNC = find("fdatasync");
        static final MemorySegment FSYNC = find("fsync");
        static final MemorySegment FLOCK = find("flock");
        static final MemorySegment FCNTL = find("fcntl");
        static final MemorySegment MMAP = find("mmap");
        static final MemorySegment MUNMAP = find("munmap");
        static final MemorySegment MLOCK = find("mlock");
        static final MemorySegment MADVISE = find("madvise");
        static final MemorySegment GETEUID = find("geteuid");
        static final MemorySegment STRERROR = find("strerror");

        private static MemorySegment find(String name) {
            return Linker.nativeLinker().defaultLookup().findOrThrow(name);
        }

        /// Returns a call of a function that returns a `long` or a pointer. Pointer arguments are addresses, which the
        /// caller keeps valid.
        static Invocation returningLong(MemorySegment function, long... arguments) {
            long[] all = Arrays.copyOf(arguments, 6);
            return state ->
                    (long) INTEGER_CALL.invokeExact(function, state, all[0], all[1], all[2], all[3], all[4], all[5]);
        }

        /// As [#returningLong], for a function that returns an `int`.
        static Invocation returningInt(MemorySegment function, long... arguments) {
            var invocation = returningLong(function, arguments);
            return state -> (int) invocation.invoke(state);
        }
    }

    /// A system call. On failure it returns a negative value and stores `errno` in `state`.
    @FunctionalInterface
    interface Invocation {
        long invoke(MemorySegment state) throws Throwable;
    }

    /// The return value and `errno` of a call.
    record Result(long value, int errno) {
        boolean failed() {
            return value < 0;
        }
    }

    /// Returns whether the effective user of this process is root.
    static boolean isRoot() {
        return callOnce(Handles.returningInt(Handles.GETEUID)).value == 0;
    }

    /// Opens a file and returns its descriptor.
    ///
    /// @throws IOException with the system's error message
    static int open(Path path, int flags) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var name = arena.allocateFrom(path.toString());
            var result =
                    call(Handles.returningInt(Handles.OPEN, name.address(), flags | O_CLOEXEC, PosixFile.OWNER_ONLY));
            return (int) valueOrThrow(result, path);
        }
    }

    static void close(int fd, Path path) throws IOException {
        // Do not retry on EINTR: Linux has already released the descriptor, so a retry might close another file.
        var result = callOnce(Handles.returningInt(Handles.CLOSE, fd));
        if (result.failed() && result.errno != EINTR) {
            throw failure(path, result.errno);
        }
    }

    /// Performs a single read.
    ///
    /// @return the number of bytes read, or 0 at the end of the file
    static int read(int fd, MemorySegment destination, long position, Path path) throws IOException {
        return (int) valueOrThrow(
                call(state -> (long) Handles.BUFFER_CALL.invokeExact(
                        Handles.PREAD, state, (long) fd, destination, destination.byteSize(), position)),
                path);
    }

    static void write(int fd, MemorySegment source, long position, Path path) throws IOException {
        for (long written = 0; written < source.byteSize(); ) {
            var remaining = source.asSlice(written);
            long offset = position + written;
            written += valueOrThrow(
                    call(state -> (long) Handles.BUFFER_CALL.invokeExact(
                            Handles.PWRITE, state, (long) fd, remaining, remaining.byteSize(), offset)),
                    path);
        }
    }

    static long size(int fd, Path path) throws IOException {
        return valueOrThrow(call(Handles.returningLong(Handles.LSEEK, fd, 0L, SEEK_END)), path);
    }

    static void truncate(int fd, long size, Path path) throws IOException {
        valueOrThrow(call(Handles.returningInt(Handles.FTRUNCATE, fd, size)), path);
    }

    /// Preallocates blocks.
    ///
    /// @return false if the file system does not support it, or if the call is interrupted repeatedly
    static boolean allocate(int fd, long size, Path path) throws IOException {
        return allocate(Handles.returningInt(Handles.FALLOCATE, fd, 0, 0L, size), path);
    }

    /// An interrupted fallocate(2) may start over, as on tmpfs, so unbounded retries might never finish.
    static boolean allocate(Invocation fallocate, Path path) throws IOException {
        for (int attempt = 0; attempt < ALLOCATE_ATTEMPTS; attempt++) {
            var result = callOnce(fallocate);
            if (result.errno == ENOTSUP) {
                return false;
            }
            if (result.errno != EINTR) {
                valueOrThrow(result, path);
                return true;
            }
        }
        return false;
    }

    static void syncData(int fd, Path path) throws IOException {
        valueOrThrow(call(Handles.returningInt(Handles.FDATASYNC, fd)), path);
    }

    static void syncDirectory(Path directory) throws IOException {
        int fd = open(directory, O_RDONLY);
        try {
            valueOrThrow(call(Handles.returningInt(Handles.FSYNC, fd)), directory);
        } finally {
            close(fd, directory);
        }
    }

    static boolean tryLock(int fd, LockKind kind, Path path) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var result = switch (kind) {
                case FLOCK -> call(Handles.returningInt(Handles.FLOCK, fd, LOCK_EX | LOCK_NB));
                case RECORD -> {
                    // struct flock: type, whence, start, length, pid. Zero for all but the type locks the whole file.
                    var lock = arena.allocate(FLOCK_BYTES, Long.BYTES);
                    lock.set(ValueLayout.JAVA_SHORT, 0, F_WRLCK);
                    yield call(Handles.returningInt(Handles.FCNTL, fd, F_OFD_SETLK, lock.address()));
                }
            };
            if (result.failed() && (result.errno == EAGAIN || result.errno == EACCES)) {
                return false;
            }
            valueOrThrow(result, path);
            return true;
        }
    }

    /// Releases a flock(2) lock. Closing the descriptor does not, as long as a mapping of the file remains.
    static void releaseFlock(int fd) {
        // After a failure, the lock ends with the last mapping.
        var _ = call(Handles.returningInt(Handles.FLOCK, fd, LOCK_UN));
    }

    /// Returns whether the file's link count is zero, or false if that cannot be determined.
    static boolean isUnlinked(int fd) throws IOException {
        var file = Path.of("/proc/self/fd/" + fd);
        return Files.isRegularFile(file)
                && Files.getAttribute(file, "unix:nlink").equals(0);
    }

    /// Returns whether this descriptor is the only open or mapped reference to the file. Linux grants a write lease
    /// only in that case. Returns false if leases are not supported.
    static boolean isSoleReference(int fd) {
        // Opening the file during the lease signals this process. Use SIGURG, because the default SIGIO would kill it.
        return fcntl(fd, F_SETSIG, SIGURG) && fcntl(fd, F_SETLEASE, F_WRLCK) && fcntl(fd, F_SETLEASE, F_UNLCK);
    }

    private static boolean fcntl(int fd, int command, int argument) {
        return !call(Handles.returningInt(Handles.FCNTL, fd, command, argument)).failed();
    }

    /// Faults in a mapping's pages and locks them in memory until it is unmapped.
    static void lockInMemory(MemorySegment mapping, Path path) throws IOException {
        valueOrThrow(call(Handles.returningInt(Handles.MLOCK, mapping.address(), mapping.byteSize())), path);
    }

    /// Turns readahead off for a mapping. A failure only leaves it on.
    static void adviseRandom(MemorySegment mapping) {
        var _ = call(Handles.returningInt(Handles.MADVISE, mapping.address(), mapping.byteSize(), MADV_RANDOM));
    }

    /// Creates a shared read-only mapping from the start of the file. Closing the arena passes it to [Unmapper].
    static MemorySegment map(int fd, long length, Arena arena, Path path) throws IOException {
        long address = valueOrThrow(
                call(Handles.returningLong(Handles.MMAP, 0L, length, PROT_READ, MAP_SHARED, fd, 0L)), path);
        return MemorySegment.ofAddress(address)
                .reinterpret(length, arena, _ -> Unmapper.unmap(address, length))
                .asReadOnly();
    }

    static void unmap(long address, long length) {
        var result = call(Handles.returningInt(Handles.MUNMAP, address, length));
        if (result.failed()) {
            throw new IllegalStateException("munmap: errno " + result.errno);
        }
    }

    /// Retries a call while it fails with EINTR. The JVM's signal handlers set `SA_RESTART`, but tmpfs, FUSE and
    /// network file systems return the error regardless.
    static Result call(Invocation invocation) {
        Result result;
        do {
            result = callOnce(invocation);
        } while (result.errno == EINTR);
        return result;
    }

    private static Result callOnce(Invocation invocation) {
        try (var arena = Arena.ofConfined()) {
            var state = arena.allocate(CALL_STATE);
            long value = invocation.invoke(state);
            return new Result(value, value < 0 ? state.get(ValueLayout.JAVA_INT, ERRNO_OFFSET) : 0);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("a system call cannot throw", e);
        }
    }

    private static long valueOrThrow(Result result, Path path) throws IOException {
        if (result.failed()) {
            throw failure(path, result.errno);
        }
        return result.value;
    }

    private static IOException failure(Path path, int errno) {
        return switch (errno) {
            case ENOENT -> new NoSuchFileException(path.toString(), null, describe(errno));
            case EACCES -> new AccessDeniedException(path.toString(), null, describe(errno));
            case EEXIST -> new FileAlreadyExistsException(path.toString(), null, describe(errno));
            case ENOSPC, EDQUOT -> new DiskFullException(path, describe(errno));
            default -> new FileSystemException(path.toString(), null, describe(errno));
        };
    }

    private static String describe(int errno) {
        long text = callOnce(Handles.returningLong(Handles.STRERROR, errno)).value;
        return MemorySegment.ofAddress(text).reinterpret(256).getString(0);
    }

    private static boolean isKnownLinux() {
        var cpu = System.getProperty("os.arch", "").toLowerCase(Locale.ROOT);
        return System.getProperty("os.name", "").startsWith("Linux") && (cpu.equals("amd64") || cpu.equals("aarch64"));
    }
}

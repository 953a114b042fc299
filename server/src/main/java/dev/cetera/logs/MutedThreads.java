package dev.cetera.logs;

/// Discards what one thread logs, and what the threads that it starts log, directly or not. Loggers are shared by the
/// whole process, so only its thread shows that a line comes from a temporary member.
///
/// The muting ends at [#close], because a library may keep a thread that it started meanwhile. Thread-safe.
public final class MutedThreads implements AutoCloseable {
    private static final InheritableThreadLocal<MutedThreads> CURRENT = new InheritableThreadLocal<>();

    private volatile boolean active = true;

    private MutedThreads() {}

    /// Mutes the calling thread and its future descendants.
    public static MutedThreads muteCurrentThread() {
        var muted = new MutedThreads();
        CURRENT.set(muted);
        return muted;
    }

    static boolean isCurrentThreadMuted() {
        var muted = CURRENT.get();
        return muted != null && muted.active;
    }

    @Override
    public void close() {
        active = false;
    }
}

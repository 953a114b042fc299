package dev.cetera.ctl.session;

/// The exit codes of the process.
public enum ExitCode {
    SUCCESS(0),
    ERROR(1),
    /// The connection or authentication failed.
    BAD_CONNECTION(2),
    /// The input of a transaction or watch, or a file, is invalid.
    INVALID_INPUT(3),
    /// A flag has an unsupported value.
    BAD_FEATURE(4),
    INTERRUPTED(5),
    IO(6),
    /// `diff` has found a difference.
    DIFFERENT(10),
    /// `cluster doctor` has found a warning, and nothing unsafe.
    DOCTOR_WARNING(10),
    /// `cluster doctor` has found something unsafe.
    DOCTOR_UNSAFE(11),
    /// A `service` command has changed a unit, and its member does not run.
    MEMBER_DOWN(12),
    BAD_ARGUMENTS(128),
    /// Standard output is closed. Shells report the same code for a process killed by SIGPIPE.
    BROKEN_PIPE(141);

    private final int code;

    ExitCode(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }
}

package dev.cetera.ctl.session;

/// The exit codes of the process.
public enum ExitCode {
    SUCCESS(0),
    ERROR(1),
    /// There is no connection, or the login was refused.
    BAD_CONNECTION(2),
    /// What was typed into a transaction or a watch, or a file, is not good.
    INVALID_INPUT(3),
    /// A flag's value that is not supported.
    BAD_FEATURE(4),
    INTERRUPTED(5),
    IO(6),
    /// `cluster doctor` has found a warning, and nothing unsafe.
    DOCTOR_WARNING(10),
    /// `cluster doctor` has found something unsafe.
    DOCTOR_UNSAFE(11),
    BAD_ARGUMENTS(128),
    /// Nobody reads what it prints. Shells show the same of a program that SIGPIPE has ended.
    UNREAD(141);

    private final int code;

    ExitCode(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }
}

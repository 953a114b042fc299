package dev.cetera.lab.fuzz;

import java.io.PrintWriter;
import java.io.StringWriter;

/// A bug that the fuzzer found.
///
/// @param kind the type and location of the failure, equal for all inputs that trigger the same bug
/// @param text the details, such as a stack trace
record Finding(String kind, String text) {
    private static final String LAB_PACKAGE = "dev.cetera.lab.";
    private static final String MEMORY = "memory";
    private static final String SLOW = "slow";

    boolean isOverBudget() {
        return kind.equals(MEMORY) || kind.equals(SLOW);
    }

    static Finding ofThrowable(Throwable error) {
        var text = new StringWriter();
        error.printStackTrace(new PrintWriter(text));
        return new Finding(error.getClass().getSimpleName() + " at " + location(error), text.toString());
    }

    /// Returns the innermost product method on the stack trace, or else the line of the lab's failed check.
    private static String location(Throwable error) {
        for (var frame : error.getStackTrace()) {
            if (frame.getClassName().startsWith("dev.cetera.")
                    && !frame.getClassName().startsWith(LAB_PACKAGE)) {
                return frame.getClassName() + "." + frame.getMethodName();
            }
        }
        for (var frame : error.getStackTrace()) {
            if (frame.getClassName().startsWith(LAB_PACKAGE)
                    && !frame.getMethodName().equals("require")) {
                return frame.getClassName() + "." + frame.getMethodName() + ":" + frame.getLineNumber();
            }
        }
        return "nowhere";
    }

    /// Returns a finding for a hang, with the stack trace of the stuck thread.
    static Finding hang(Thread thread) {
        var text = new StringBuilder("hangs at:\n");
        for (var frame : thread.getStackTrace()) {
            text.append("    at ").append(frame).append('\n');
        }
        return new Finding("hang", text.toString());
    }

    static Finding overMemoryBudget(long allocatedBytes, long allowedBytes, int length) {
        return new Finding(
                MEMORY,
                "allocated " + allocatedBytes + " bytes for an input of " + length + " bytes; the limit is "
                        + allowedBytes);
    }

    static Finding overCpuBudget(long millis, int length) {
        return new Finding(SLOW, "took " + millis + " ms of CPU time for an input of " + length + " bytes");
    }
}

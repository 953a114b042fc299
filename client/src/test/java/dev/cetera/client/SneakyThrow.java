package dev.cetera.client;

import java.io.IOException;

/// Throws a checked exception without declaring it, as other JVM languages may.
final class SneakyThrow {
    private SneakyThrow() {}

    /// Never returns.
    static RuntimeException ioException() {
        return SneakyThrow.<RuntimeException>sneakyThrow(new IOException("injected by the test"));
    }

    @SuppressWarnings("unchecked") // the cast is for the compiler alone
    private static <T extends Exception> RuntimeException sneakyThrow(Exception thrown) throws T {
        throw (T) thrown;
    }
}

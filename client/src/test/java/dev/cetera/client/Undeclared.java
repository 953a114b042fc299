package dev.cetera.client;

import java.io.IOException;

/// Throws a checked exception without declaring it, as other JVM languages may.
final class Undeclared {
    private Undeclared() {}

    /// Never returns.
    static RuntimeException exception() {
        return Undeclared.<RuntimeException>hidden(new IOException("injected by the test"));
    }

    @SuppressWarnings("unchecked") // the cast is for the compiler alone
    private static <T extends Exception> RuntimeException hidden(Exception thrown) throws T {
        throw (T) thrown;
    }
}

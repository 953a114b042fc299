package dev.cetera.lab.cluster;

import java.io.IOException;

/// Sends the signals for which [Process] has no method. Stateless.
public final class Signals {
    private Signals() {}

    public static void send(String signal, long pid) throws IOException, InterruptedException {
        int exitCode = new ProcessBuilder("kill", "-" + signal, Long.toString(pid))
                .inheritIO()
                .start()
                .waitFor();
        if (exitCode != 0) {
            throw new IOException("kill -" + signal + " " + pid + " ended with " + exitCode);
        }
    }
}

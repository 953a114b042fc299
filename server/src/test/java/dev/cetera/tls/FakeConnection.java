package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

/// Records what a [RevocationMonitor] does to a connection. Confined to one thread.
final class FakeConnection implements RevocationMonitor.Connection {
    int replacements;
    boolean isAborted;

    @Override
    public String remoteAddress() {
        return "test";
    }

    @Override
    public void replace(RevocationMonitor.Cause cause) {
        replacements++;
    }

    @Override
    public void abort() {
        assertThat(replacements).as("requests to move before the end").isPositive();
        isAborted = true;
    }
}

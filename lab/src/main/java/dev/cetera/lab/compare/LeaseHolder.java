package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.regex.Pattern;

/// An `etcdctl lease keep-alive` with a lease of its own. The process ends when the cluster reports the lease as
/// expired, or after a TTL without a renewal. Either way an application would give up what it holds. Guarded by `this`.
final class LeaseHolder {
    private static final Pattern GRANTED = Pattern.compile("lease (\\p{XDigit}+) granted");

    private long renewals;
    private long lastRenewalNanos;
    private long longestGapNanos;
    private boolean isLost;

    private LeaseHolder() {}

    /// Grants a lease and returns after its first renewal.
    static LeaseHolder start(Processes processes, String name, Program etcdctl, int ttlSeconds)
            throws IOException, InterruptedException {
        var grant =
                processes.start(name, etcdctl.withFlags("lease", "grant", String.valueOf(ttlSeconds)), Redirect.PIPE);
        var granted = GRANTED.matcher(String.valueOf(grant.inputReader().readLine()));
        if (grant.waitFor() != 0 || !granted.find()) {
            throw new IOException(name + ": etcdctl lease grant exited with code " + grant.exitValue());
        }
        var keepAlive =
                processes.start(name, etcdctl.withFlags("lease", "keep-alive", granted.group(1)), Redirect.PIPE);
        var holder = new LeaseHolder();
        Thread.ofPlatform().name(name).daemon().start(() -> holder.follow(keepAlive));
        if (!holder.awaitRenewal(0)) {
            throw new IOException(name + ": the first renewal failed");
        }
        return holder;
    }

    private void follow(Process keepAlive) {
        try {
            keepAlive
                    .inputReader()
                    .lines()
                    .filter(line -> line.contains("keepalived"))
                    .forEach(_ -> endGap(false));
        } finally {
            endGap(true);
        }
    }

    private synchronized void endGap(boolean lost) {
        long now = System.nanoTime();
        if (renewals++ > 0) {
            longestGapNanos = Math.max(longestGapNanos, now - lastRenewalNanos);
        }
        lastRenewalNanos = now;
        isLost = lost;
        notifyAll();
    }

    /// Waits for the next renewal. Returns false if the lease is lost instead.
    synchronized boolean awaitNextRenewal() throws InterruptedException {
        return awaitRenewal(renewals);
    }

    private synchronized boolean awaitRenewal(long earlierRenewals) throws InterruptedException {
        while (!isLost && renewals == earlierRenewals) {
            wait();
        }
        return !isLost;
    }

    /// Returns the longest time from a renewal to the next, or to the loss. It is at least a third of the TTL.
    synchronized double longestGapSeconds() {
        return longestGapNanos / 1e9;
    }
}

package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.rpc.V2Listing;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/// Logs the lasting conditions that need an operator. The recorder looks for them when it starts or continues a chain,
/// and after each snapshot, so that a rotated log still has them. It outlives connections, and is used by one thread at
/// a time.
final class Reminders {
    /// How often a message may repeat. It is well below the default snapshot interval.
    private static final Duration INTERVAL = Duration.ofMinutes(30);

    private final RecorderSettings settings;
    private final Set<String> logged = new HashSet<>();
    private long clearedNanos = System.nanoTime();
    private int loggedChain;

    Reminders(RecorderSettings settings) {
        this.settings = settings;
    }

    boolean areLoggedFor(int chain) {
        return loggedChain == chain;
    }

    /// Logs the kept chains, and the v2 keys that the backup omits.
    ///
    /// @param member has exactly one endpoint
    void log(int chain, Destination destination, Target member) throws InterruptedException {
        if (System.nanoTime() - clearedNanos >= INTERVAL.toNanos()) {
            logged.clear();
            clearedNanos = System.nanoTime();
        }
        try {
            new Histories(destination.catalog()).warnings().forEach(this::warn);
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            warn("cannot look for kept chains: " + IoErrors.describe(e));
        }
        try (var http = new MemberHttp(member, settings.timeout())) {
            V2Listing.of(http, member.endpoints().getFirst()).backupWarning().ifPresent(this::warn);
        }
        loggedChain = chain;
    }

    private void warn(String message) {
        if (logged.add(message)) {
            settings.warnings().accept(message);
        }
    }
}

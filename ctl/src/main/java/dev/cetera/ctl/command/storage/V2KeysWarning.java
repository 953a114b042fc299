package dev.cetera.ctl.command.storage;

import dev.cetera.client.Snapshot;
import dev.cetera.ctl.rpc.Countdown;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.rpc.V2Listing;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/// Warns that a saved snapshot lacks the member's v2 keys. It asks during the download, and no failure of that reaches
/// the command. Confined to the thread that runs the command.
final class V2KeysWarning {
    /// The longest wait for a response after the snapshot is saved.
    private static final Duration GRACE = Duration.ofSeconds(1);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Session session;
    private final CompletableFuture<V2Listing> firstResponse = new CompletableFuture<>();

    V2KeysWarning(Session session) {
        this.session = session;
    }

    /// Asks every endpoint, because any may have sent the snapshot, whose first data must have arrived.
    void ask(Snapshot snapshot) throws CommandException, IOException {
        var target = session.target();
        // Only releases without a v2 store report a storage version.
        List<String> endpoints = snapshot.storageVersion().isEmpty() ? target.endpoints() : List.of();
        var requests = new ArrayList<CompletableFuture<Void>>();
        for (var endpoint : endpoints) {
            requests.add(CompletableFuture.runAsync(
                    () -> ask(target, endpoint),
                    task -> Thread.ofPlatform().name("v2-keys").daemon().start(task)));
        }
        var _ = CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new))
                .whenComplete((_, _) -> firstResponse.complete(V2Listing.NO_RESPONSE));
    }

    private void ask(Target target, String endpoint) {
        try (var http = new MemberHttp(target, TIMEOUT)) {
            var listing = V2Listing.of(http, endpoint);
            if (listing != V2Listing.NO_RESPONSE) {
                firstResponse.complete(listing);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Prints the warning, if there is one.
    void print() {
        try {
            new Countdown(GRACE)
                    .await(firstResponse)
                    .backupWarning()
                    .ifPresent(text -> session.warn("Warning: " + text));
        } catch (ExecutionException | TimeoutException _) {
            // The snapshot is saved, and the member may serve no HTTP at this port.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}

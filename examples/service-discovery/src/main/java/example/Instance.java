package example;

import dev.cetera.client.Client;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Session;
import dev.cetera.client.naming.Naming;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// One instance of a service. Its address and its candidacy are attached to one lease, so both disappear when the
/// instance closes, or ten seconds after it crashes. Thread-safe.
final class Instance implements AutoCloseable {
    static final String SERVICE = "services/billing";
    static final Election ELECTION = new Election("elections/billing");

    private final Session session;
    private final CompletableFuture<Election.Leadership> elected;

    Instance(Client client, String address) {
        session = Session.open(client, Duration.ofSeconds(10));
        new Naming(client.kv()).register(SERVICE, address, PutOption.DEFAULTS.withLease(session.leaseId()));
        // A campaign blocks until all earlier candidates are gone.
        elected = CompletableFuture.supplyAsync(
                () -> ELECTION.campaign(session, Value.of(address)), Thread::startVirtualThread);
    }

    /// Completes when this instance becomes the leader. Guard the leader's writes with `Leadership.isLeader()`.
    CompletableFuture<Election.Leadership> elected() {
        return elected;
    }

    @Override
    public void close() {
        session.close();
    }
}

package dev.cetera.console.service;

import dev.cetera.client.Client;
import dev.cetera.client.Cluster;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.Header;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds and reads a member's own copy of the keys, for a cluster that serves no linearizable reads. The copy may lack
/// acknowledged writes, so it is read only by requests that name its revision. Thread-safe.
public final class MemberCopies {
    /// The client rotates over its endpoints, but concurrent calls advance the rotation too.
    private static final int CALLS_PER_ENDPOINT = 4;

    private final Client client;
    private final Duration timeout;

    /// A member's copy.
    ///
    /// @param member the member's name, or its ID if the name cannot be read
    /// @param revision the last revision that the member has applied
    public record Copy(String member, long revision) {}

    /// The alternative to linearizable reads.
    ///
    /// @param copy the most recent copy among the reachable members; null while the cluster has a quorum
    public record Offer(@Nullable Copy copy) {}

    /// Creates the service.
    ///
    /// @param timeout the deadline of each request
    public MemberCopies(Client client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    /// Tries a linearizable read, and finds a copy if that fails. Throws if no member responds.
    ///
    /// @param readable the keys that the user is believed to be permitted to read
    public Offer offer(KeyScope readable) {
        return new Offer(hasQuorum() ? null : mostRecentCopy(readable));
    }

    /// Returns a read-only view of the copy that ends at `revision`.
    public KV at(long revision) {
        if (revision < 1) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the revision of a copy must be positive");
        }
        return KV.over(new StaleKV(kv().async(), revision, callsToReachAll()));
    }

    private boolean hasQuorum() {
        try {
            var _ = kv().get(KeyRange.of(KeyRange.all().key()), GetOption.DEFAULTS.withCountOnly());
            return true;
        } catch (EtcdException e) {
            return switch (ConsoleException.reason(e)) {
                case UNAVAILABLE -> false;
                // A member checks permissions after the quorum has confirmed the read.
                case NO_PERMISSION -> true;
                default -> throw e;
            };
        }
    }

    private Copy mostRecentCopy(KeyScope readable) {
        // The ID breaks ties, so that successive offers name the same member.
        var latest = localHeaders(readable).stream()
                .max(Comparator.comparingLong(Header::revision).thenComparingLong(Header::memberId))
                .orElseThrow(() -> new ConsoleException(Reason.UNAVAILABLE, "no member is connected"));
        return new Copy(nameOf(latest.memberId()), latest.revision());
    }

    /// Returns response headers of the reachable members. A read needs the permission for a key, and a status request
    /// needs the root role in some releases, so it tries both.
    private List<Header> localHeaders(KeyScope readable) {
        var key = KeyRange.of(readable.require(Key.EMPTY).getFirst().key());
        var option = GetOption.DEFAULTS.withCountOnly().withSerializable();
        try {
            return Stream.generate(() -> kv().get(key, option).header())
                    .limit(callsToReachAll())
                    .toList();
        } catch (EtcdException e) {
            if (ConsoleException.reason(e) != Reason.NO_PERMISSION) {
                throw e;
            }
            return client.connectedEndpoints().stream()
                    .map(endpoint -> client.maintenance()
                            .within(timeout)
                            .status(endpoint)
                            .header())
                    .toList();
        }
    }

    private String nameOf(long memberId) {
        var id = Long.toHexString(memberId);
        try {
            return client.cluster().within(timeout).listSerializable().members().stream()
                    .filter(member -> member.id() == memberId)
                    .map(Cluster.Member::name)
                    .findFirst()
                    .orElse(id);
        } catch (EtcdException e) {
            return id;
        }
    }

    private int callsToReachAll() {
        return CALLS_PER_ENDPOINT * client.endpoints().size();
    }

    private KV kv() {
        return client.kv().within(timeout);
    }
}

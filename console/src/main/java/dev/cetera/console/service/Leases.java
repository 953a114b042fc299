package dev.cetera.console.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.Lease;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Lists leases with their remaining time and their keys, one page at a time, and revokes them. Thread-safe.
public final class Leases {
    private static final int PAGE_LEASES = 25;
    private static final int LISTED_KEYS = 50;

    private final Lease leases;

    /// A lease and its first keys.
    ///
    /// @param id the lease ID in hexadecimal
    /// @param keyCount the number of attached keys; null if the user may not read them
    /// @param digest identifies the set of all attached keys
    public record Entry(
            String id, long ttl, long grantedTtl, @Nullable Integer keyCount, List<String> keys, String digest) {}

    /// A page of leases that starts at `offset`, sorted by ID.
    public record Page(List<Entry> leases, long offset, int pageSize, int total) {}

    public Leases(Lease leases) {
        this.leases = leases;
    }

    /// Lists a page of the leases whose hexadecimal ID starts with `idPrefix`, in either case.
    public Page list(String idPrefix, long offset) {
        var normalizedPrefix = idPrefix.strip().toLowerCase(Locale.ROOT).replaceFirst("^(0x)?0*", "");
        var ids = candidates(normalizedPrefix).stream()
                .filter(id -> Long.toHexString(id).startsWith(normalizedPrefix))
                .sorted()
                .toList();
        var entries = ids.stream()
                .skip(offset)
                .limit(PAGE_LEASES)
                .flatMap(id -> find(id).stream())
                .toList();
        return new Page(entries, offset, PAGE_LEASES, ids.size());
    }

    /// Returns all lease IDs. A user who may not list them can still look up one lease by its whole ID.
    private List<Long> candidates(String id) {
        try {
            return leases.leases().ids();
        } catch (EtcdException e) {
            if (ConsoleException.reason(e) != Reason.NO_PERMISSION || !id.matches("[0-9a-f]{1,16}")) {
                throw e;
            }
            long parsed = Long.parseUnsignedLong(id, 16);
            return leases.timeToLive(parsed).expired() ? List.of() : List.of(parsed);
        }
    }

    /// Returns one lease.
    public Entry get(long id) {
        return find(id).orElseThrow(
                        () -> new ConsoleException(Reason.NOT_FOUND, "the lease has expired or was revoked"));
    }

    /// Revokes a lease if its keys still have `digest`. etcd has no conditional revocation, so a key that is attached
    /// between the check and the revocation is deleted too.
    public Entry revoke(long id, String digest) {
        var lease = get(id);
        if (lease.keyCount() == null) {
            throw new ConsoleException(Reason.NO_PERMISSION, "the user may not read the keys of this lease");
        }
        if (!lease.digest().equals(digest)) {
            throw new ConsoleException(Reason.CONFLICT, "the keys of the lease have changed; it was not revoked");
        }
        var _ = leases.revoke(id);
        return lease;
    }

    private Optional<Entry> find(long id) {
        try {
            return find(id, Lease.Keys.LISTED);
        } catch (EtcdException e) {
            if (ConsoleException.reason(e) != Reason.NO_PERMISSION) {
                throw e;
            }
            return find(id, Lease.Keys.LEFT_OUT);
        }
    }

    private Optional<Entry> find(long id, Lease.Keys listing) {
        var lease = leases.timeToLive(id, listing);
        if (lease.expired()) {
            return Optional.empty();
        }
        var keys = lease.keys().stream().sorted().toList();
        return Optional.of(new Entry(
                Long.toHexString(id),
                lease.ttl(),
                lease.grantedTtl(),
                listing == Lease.Keys.LISTED ? keys.size() : null,
                keys.stream().limit(LISTED_KEYS).map(ByteText::of).toList(),
                digest(keys)));
    }

    private static String digest(List<Key> keys) {
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            // The text of a key contains no line feed.
            keys.forEach(key -> digest.update((ByteText.of(key) + "\n").getBytes(UTF_8)));
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}

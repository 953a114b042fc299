package dev.cetera.console.service;

import dev.cetera.client.Lease;
import dev.cetera.console.value.ByteText;
import java.util.ArrayList;
import java.util.List;

/// Lists leases with their remaining time and their keys, one page at a time. Thread-safe.
public final class Leases {
    private static final int PAGE_LEASES = 25;
    private static final int LISTED_KEYS = 50;

    private final Lease leases;

    /// A lease, with its first keys.
    ///
    /// @param id in hexadecimal
    public record Entry(String id, long ttl, long grantedTtl, int keyCount, List<String> keys) {}

    /// The leases from `offset` on, in the order of their IDs.
    public record Page(List<Entry> leases, long offset, int pageSize, int total) {}

    public Leases(Lease leases) {
        this.leases = leases;
    }

    /// Lists a page of the leases whose hexadecimal ID starts with `idPrefix`.
    public Page list(String idPrefix, long offset) {
        var wanted = idPrefix.replaceFirst("^0+", "");
        var ids = leases.leases().ids().stream()
                .filter(id -> Long.toHexString(id).startsWith(wanted))
                .sorted()
                .toList();
        var entries = new ArrayList<Entry>();
        for (long id : ids.stream().skip(offset).limit(PAGE_LEASES).toList()) {
            var lease = leases.timeToLive(id, Lease.Keys.LISTED);
            if (!lease.expired()) {
                var keys = lease.keys().stream().sorted().limit(LISTED_KEYS).map(ByteText::of);
                entries.add(new Entry(
                        Long.toHexString(id),
                        lease.ttl(),
                        lease.grantedTtl(),
                        lease.keys().size(),
                        keys.toList()));
            }
        }
        return new Page(entries, offset, PAGE_LEASES, ids.size());
    }
}

package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/// The state that clients have observed, used to generate relevant requests: existing or recently compacted revisions,
/// leases that may be live, and the last seen key-values. It only guides random choices; no check depends on it.
final class ObservedState {
    /// The maximum distance of a requested revision from the newest one.
    private static final int NEAR = 30;

    private static final int MEMBERS = 16;

    private final int leasesKept;
    private final Random random;
    private final List<Long> leases = new ArrayList<>();
    private final TreeSet<Long> members = new TreeSet<>();
    private final Map<ByteString, KeyValue> seen = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private long newest = 1;
    private long compacted;

    ObservedState(int leasesKept, Random random) {
        this.leasesKept = leasesKept;
        this.random = random;
    }

    // Recording responses

    void observe(Message request, Message response) {
        var header = response.getDescriptorForType().findFieldByName("header");
        if (header != null && response.getField(header) instanceof ResponseHeader responseHeader) {
            observe(responseHeader);
            if (request instanceof PutRequest put && !put.getIgnoreValue()) {
                see(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setValue(put.getValue())
                        .setModRevision(responseHeader.getRevision())
                        .setLease(put.getLease())
                        .build());
            }
        }
        switch (response) {
            case RangeResponse range -> range.getKvsList().forEach(this::see);
            case LeaseGrantResponse grant -> granted(grant.getID());
            case WatchResponse watch -> {
                compacted = Math.max(compacted, watch.getCompactRevision());
                watch.getEventsList().stream().map(Event::getKv).forEach(this::see);
            }
            default -> {}
        }
        if (request instanceof CompactionRequest compaction) {
            compacted = Math.max(compacted, compaction.getRevision());
        }
    }

    private void observe(ResponseHeader header) {
        newest = Math.max(newest, header.getRevision());
        if (header.getMemberId() != 0 && members.size() < MEMBERS) {
            members.add(header.getMemberId());
        }
    }

    /// Records a key-value. A deleted key has version 0, like an absent one.
    private void see(KeyValue kv) {
        newest = Math.max(newest, kv.getModRevision());
        seen.merge(kv.getKey(), kv, (before, now) -> now.getModRevision() >= before.getModRevision() ? now : before);
    }

    private void granted(long lease) {
        leases.remove(lease);
        leases.add(lease);
        if (leases.size() > leasesKept) {
            leases.removeFirst();
        }
    }

    // Choosing request parameters

    /// Records a revision that no response may have reported.
    void reached(long revision) {
        newest = Math.max(newest, revision);
    }

    /// Returns the newest observed revision.
    long newest() {
        return newest;
    }

    /// Returns the newest revision that may have been compacted.
    long compacted() {
        return compacted;
    }

    /// Returns the last observed key-value of a key.
    KeyValue seen(ByteString key) {
        return seen.getOrDefault(key, KeyValue.newBuilder().setKey(key).build());
    }

    /// Returns a recent revision, sometimes the compacted revision, and rarely an unreadable or future one.
    long someRevision() {
        return switch (random.nextInt(12)) {
            case 0 -> Math.max(1, compacted);
            case 1 -> Math.max(1, compacted - 1 + random.nextInt(3));
            case 2 -> newest + 1 + random.nextInt(3);
            default -> past();
        };
    }

    /// Returns a recent revision, which may have been compacted.
    long past() {
        return Math.max(1, newest - random.nextInt(NEAR));
    }

    /// Returns a revision in the near future.
    long future() {
        return newest + 2 + random.nextInt(NEAR);
    }

    /// Returns a granted lease. Rarely, or if there is none, returns an ID that may never have been granted.
    long someLease() {
        if (leases.isEmpty() || random.nextInt(25) == 0) {
            return chosenLease();
        }
        return leases.get(random.nextInt(leases.size()));
    }

    /// Returns a client-chosen lease ID, from a small range so that clients collide.
    long chosenLease() {
        return 1 + random.nextLong(2L * leasesKept);
    }

    /// Returns the ID of a member that has responded, or 0 if none has.
    long someMember() {
        return members.isEmpty() ? 0 : List.copyOf(members).get(random.nextInt(members.size()));
    }
}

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
    private static final int MAX_REVISION_DISTANCE = 30;

    private static final int MAX_MEMBERS = 16;

    private final int maxLeases;
    private final Random random;
    private final List<Long> leases = new ArrayList<>();
    private final TreeSet<Long> members = new TreeSet<>();
    private final Map<ByteString, KeyValue> lastObserved =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private long newestRevision = 1;
    private long compactRevision;

    ObservedState(int maxLeases, Random random) {
        this.maxLeases = maxLeases;
        this.random = random;
    }

    // Recording responses

    void observe(Message request, Message response) {
        var header = response.getDescriptorForType().findFieldByName("header");
        if (header != null && response.getField(header) instanceof ResponseHeader responseHeader) {
            observe(responseHeader);
            if (request instanceof PutRequest put && !put.getIgnoreValue()) {
                observeKeyValue(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setValue(put.getValue())
                        .setModRevision(responseHeader.getRevision())
                        .setLease(put.getLease())
                        .build());
            }
        }
        switch (response) {
            case RangeResponse range -> range.getKvsList().forEach(this::observeKeyValue);
            case LeaseGrantResponse grant -> observeGrant(grant.getID());
            case WatchResponse watch -> {
                compactRevision = Math.max(compactRevision, watch.getCompactRevision());
                watch.getEventsList().stream().map(Event::getKv).forEach(this::observeKeyValue);
            }
            default -> {}
        }
        if (request instanceof CompactionRequest compaction) {
            compactRevision = Math.max(compactRevision, compaction.getRevision());
        }
    }

    private void observe(ResponseHeader header) {
        newestRevision = Math.max(newestRevision, header.getRevision());
        if (header.getMemberId() != 0 && members.size() < MAX_MEMBERS) {
            members.add(header.getMemberId());
        }
    }

    /// Records a key-value. A deleted key has version 0, like an absent one.
    private void observeKeyValue(KeyValue kv) {
        newestRevision = Math.max(newestRevision, kv.getModRevision());
        lastObserved.merge(
                kv.getKey(),
                kv,
                (previous, current) -> current.getModRevision() >= previous.getModRevision() ? current : previous);
    }

    private void observeGrant(long lease) {
        leases.remove(lease);
        leases.add(lease);
        if (leases.size() > maxLeases) {
            leases.removeFirst();
        }
    }

    // Choosing request parameters

    /// Records a revision that no response may have reported.
    void observeRevision(long revision) {
        newestRevision = Math.max(newestRevision, revision);
    }

    /// Returns the newest observed revision.
    long newestRevision() {
        return newestRevision;
    }

    /// Returns the newest revision that may have been compacted.
    long compactRevision() {
        return compactRevision;
    }

    /// Returns the last observed key-value of a key.
    KeyValue lastKeyValue(ByteString key) {
        return lastObserved.getOrDefault(key, KeyValue.newBuilder().setKey(key).build());
    }

    /// Returns a recent revision, sometimes the compacted revision, and rarely an unreadable or future one.
    long randomRevision() {
        return switch (random.nextInt(12)) {
            case 0 -> Math.max(1, compactRevision);
            case 1 -> Math.max(1, compactRevision - 1 + random.nextInt(3));
            case 2 -> newestRevision + 1 + random.nextInt(3);
            default -> pastRevision();
        };
    }

    /// Returns a recent revision, which may have been compacted.
    long pastRevision() {
        return Math.max(1, newestRevision - random.nextInt(MAX_REVISION_DISTANCE));
    }

    /// Returns a revision in the near future.
    long futureRevision() {
        return newestRevision + 2 + random.nextInt(MAX_REVISION_DISTANCE);
    }

    /// Returns a granted lease. Rarely, or if there is none, returns an ID that may never have been granted.
    long randomLease() {
        if (leases.isEmpty() || random.nextInt(25) == 0) {
            return clientChosenLeaseId();
        }
        return leases.get(random.nextInt(leases.size()));
    }

    /// Returns a client-chosen lease ID, from a small range so that clients collide.
    long clientChosenLeaseId() {
        return 1 + random.nextLong(2L * maxLeases);
    }

    /// Returns the ID of a member that has responded, or 0 if none has.
    long randomMember() {
        return members.isEmpty() ? 0 : List.copyOf(members).get(random.nextInt(members.size()));
    }
}

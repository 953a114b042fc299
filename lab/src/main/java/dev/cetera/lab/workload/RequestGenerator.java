package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import java.util.Random;

/// Generates random requests. All are well formed, so a member must not reject one as malformed.
final class RequestGenerator {
    private static final SortOrder[] ORDERS = {SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND};
    private static final SortTarget[] TARGETS = {
        SortTarget.KEY, SortTarget.VERSION, SortTarget.CREATE, SortTarget.MOD, SortTarget.VALUE
    };

    private final Profile profile;
    private final Keyspace keys;
    private final ObservedState observedState;
    private final Random random;

    RequestGenerator(Profile profile, Keyspace keys, ObservedState observedState, Random random) {
        this.profile = profile;
        this.keys = keys;
        this.observedState = observedState;
        this.random = random;
    }

    /// Returns true with probability `1 / of`.
    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    PutRequest put() {
        return put(keys.key());
    }

    PutRequest put(ByteString key) {
        var put = PutRequest.newBuilder().setKey(key).setPrevKv(oneIn(3));
        if (oneIn(12)) {
            put.setIgnoreValue(true);
        } else {
            put.setValue(keys.value());
        }
        if (oneIn(12)) {
            put.setIgnoreLease(true);
        } else if (oneIn(4)) {
            put.setLease(observedState.randomLease());
        }
        return put.build();
    }

    DeleteRangeRequest delete() {
        return delete(keys.writableRange());
    }

    DeleteRangeRequest delete(Keyspace.Range range) {
        return DeleteRangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setPrevKv(oneIn(2))
                .build();
    }

    RangeRequest range() {
        var keysToRead = keys.randomRange();
        var range = RangeRequest.newBuilder().setKey(keysToRead.key()).setRangeEnd(keysToRead.end());
        range.setSerializable(oneIn(4));
        if (oneIn(3)) {
            range.setRevision(observedState.randomRevision());
        }
        if (oneIn(4)) {
            range.setLimit(1 + random.nextInt(4));
        }
        if (oneIn(3)) {
            range.setSortOrder(ORDERS[random.nextInt(ORDERS.length)])
                    .setSortTarget(TARGETS[random.nextInt(TARGETS.length)]);
        }
        if (oneIn(8)) {
            addRevisionFilter(range);
        }
        if (oneIn(10)) {
            range.setKeysOnly(true);
        }
        if (oneIn(10)) {
            range.setCountOnly(true);
        }
        return range.build();
    }

    private void addRevisionFilter(RangeRequest.Builder range) {
        switch (random.nextInt(5)) {
            case 0 -> range.setMinModRevision(observedState.pastRevision());
            case 1 -> range.setMaxModRevision(observedState.pastRevision());
            case 2 -> range.setMinCreateRevision(observedState.pastRevision());
            case 3 -> range.setMaxCreateRevision(observedState.pastRevision());
            default ->
                range.setMinCreateRevision(observedState.pastRevision())
                        .setMaxModRevision(observedState.newestRevision());
        }
    }

    /// Returns a compaction of a recent revision, so that it affects watches and historical reads.
    CompactionRequest compaction() {
        return CompactionRequest.newBuilder()
                .setRevision(oneIn(6) ? observedState.randomRevision() : observedState.pastRevision())
                .setPhysical(random.nextBoolean())
                .build();
    }

    LeaseGrantRequest grant() {
        return LeaseGrantRequest.newBuilder()
                .setTTL(profile.minTtl() + random.nextInt(profile.maxTtl() - profile.minTtl() + 1))
                .setID(random.nextBoolean() ? observedState.clientChosenLeaseId() : 0)
                .build();
    }

    LeaseTimeToLiveRequest timeToLive() {
        return LeaseTimeToLiveRequest.newBuilder()
                .setID(observedState.randomLease())
                .setKeys(random.nextBoolean())
                .build();
    }

    HashKVRequest hash() {
        return HashKVRequest.newBuilder()
                .setRevision(random.nextBoolean() ? 0 : observedState.pastRevision())
                .build();
    }

    /// Returns a request that lists alarms or disarms NOSPACE.
    AlarmRequest alarm() {
        return oneIn(3)
                ? AlarmRequest.newBuilder()
                        .setAction(AlarmAction.DEACTIVATE)
                        .setMemberID(observedState.randomMember())
                        .setAlarm(AlarmType.NOSPACE)
                        .build()
                : AlarmRequest.getDefaultInstance();
    }
}

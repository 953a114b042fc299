package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.v3electionpb.CampaignRequest;
import dev.cetera.api.v3electionpb.LeaderKey;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.ProclaimRequest;
import dev.cetera.api.v3electionpb.ResignRequest;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.api.v3lockpb.UnlockRequest;
import java.util.List;

/// Generates requests of the Lease, Lock and Election services.
///
/// Every Lock and Campaign has a new name, so that it does not wait. Not thread-safe.
final class LeaseRequests {
    /// etcd's limit.
    private static final long MAX_TTL = 9_000_000_000L;

    private static final List<Long> ODD_TTLS = List.of(0L, 1L, 3L, -1L, Long.MIN_VALUE, MAX_TTL, MAX_TTL + 1);

    private final Values values;
    private int lockCount;

    /// The lease of the last Lock or Campaign.
    private long holderLease = 1;

    LeaseRequests(Values values) {
        this.values = values;
    }

    Request next() {
        return switch (values.nextInt(16)) {
            case 0, 1, 2, 3, 4 ->
                new Request(
                        "LeaseGrant",
                        LeaseGrantRequest.newBuilder()
                                .setID(values.percentChance(8) ? 0 : values.leaseId())
                                .setTTL(values.percentChance(20) ? values.oneOf(ODD_TTLS) : 3600 + values.nextInt(3))
                                .build());
            case 5, 6 ->
                new Request(
                        "LeaseRevoke",
                        LeaseRevokeRequest.newBuilder().setID(values.leaseId()).build());
            case 7 ->
                new Request(
                        "LeaseKeepAlive",
                        LeaseKeepAliveRequest.newBuilder()
                                .setID(values.leaseId())
                                .build());
            case 8, 9 ->
                new Request(
                        "LeaseTimeToLive",
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(values.leaseId())
                                .setKeys(values.percentChance(70))
                                .build());
            case 10 -> Request.empty("LeaseLeases");
            case 11, 12 -> acquire();
            default -> requestOnLastLock();
        };
    }

    private Request acquire() {
        lockCount++;
        holderLease = values.between(1, 4);
        if (values.percentChance(40)) {
            return new Request(
                    "Lock",
                    LockRequest.newBuilder()
                            .setName(lockName())
                            .setLease(holderLease)
                            .build());
        }
        return new Request(
                "Campaign",
                CampaignRequest.newBuilder()
                        .setName(lockName())
                        .setLease(holderLease)
                        .setValue(values.value())
                        .build());
    }

    private Request requestOnLastLock() {
        ByteString key = lockName().concat(Values.bytes("/" + holderLease));
        var leader = LeaderKey.newBuilder()
                .setName(lockName())
                .setKey(key)
                .setLease(holderLease)
                .setRev(values.revision());
        return switch (values.nextInt(6)) {
            case 0 ->
                new Request("Unlock", UnlockRequest.newBuilder().setKey(key).build());
            case 1 ->
                new Request(
                        "Proclaim",
                        ProclaimRequest.newBuilder()
                                .setLeader(leader)
                                .setValue(values.value())
                                .build());
            case 2 ->
                new Request(
                        "Resign", ResignRequest.newBuilder().setLeader(leader).build());
            case 3 -> Request.empty(values.oneOf(List.of("Unlock", "Proclaim", "Resign")));
            default ->
                new Request(
                        values.percentChance(50) ? "Leader" : "Observe",
                        LeaderRequest.newBuilder().setName(lockName()).build());
        };
    }

    private ByteString lockName() {
        return Values.bytes("/app/lock" + lockCount);
    }
}

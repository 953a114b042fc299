package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.differential.Finding.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/// The steps that consist of many requests, or depend on time. Confined to its [Deployment].
final class Workloads {
    private static final int IN_FLIGHT = 200;
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /// A lease ID that [Values] never generates.
    private static final long EXPIRING_LEASE = 77;

    private static final long SHORT_TTL = 3;

    private final Processes processes;
    private final Client client;
    private final Supplier<TrackedState> trackedState;

    Workloads(Processes processes, Client client, Supplier<TrackedState> trackedState) {
        this.processes = processes;
        this.client = client;
        this.trackedState = trackedState;
    }

    /// Appends entries that delete a key which does not exist. They change nothing, so their order does not matter.
    void fill(int member, int entries) throws InterruptedException {
        var delete =
                DeleteRangeRequest.newBuilder().setKey(Values.bytes("absent")).build();
        var request = new Request("DeleteRange", delete);
        if (!client.sendAsRoot(member, request).succeeded()) {
            return;
        }
        var kv = KVGrpc.newFutureStub(client.channel(member, client.rootToken(member)));
        for (int sent = 0; sent < entries; sent += IN_FLIGHT) {
            var calls = new ArrayList<Future<DeleteRangeResponse>>();
            for (int i = 0; i < IN_FLIGHT; i++) {
                calls.add(kv.withDeadlineAfter(DEADLINE).deleteRange(delete));
            }
            try {
                for (var call : calls) {
                    call.get();
                }
            } catch (ExecutionException e) {
                throw processes.failure(Kind.TIMEOUT, "fill", String.valueOf(e.getCause()));
            }
        }
        // Makes the client wait for these entries before it reads from another member.
        var _ = client.sendAsRoot(member, request);
    }

    /// Attaches a key to a short lease and waits until the leader revokes it. Does nothing during an alarm, which
    /// would reject both requests.
    void expireLease(int member) {
        if (!trackedState.get().alarms().isEmpty()) {
            return;
        }
        var grant = LeaseGrantRequest.newBuilder().setID(EXPIRING_LEASE).setTTL(SHORT_TTL);
        var put = PutRequest.newBuilder().setKey(Values.bytes("/app/1")).setLease(EXPIRING_LEASE);
        var _ = client.sendAsRoot(member, new Request("LeaseGrant", grant.build()));
        Outcome attached = client.sendAsRoot(member, new Request("Put", put.build()));
        if (!attached.succeeded()) {
            throw processes.failure(Kind.TIMEOUT, "expiry", "the key was not attached: " + attached);
        }
        processes.await("expiry", () -> {
            Outcome leases = client.sendAsRoot(member, Request.empty("LeaseLeases"));
            boolean expired = leases.succeeded()
                    && leases.as(LeaseLeasesResponse.class).getLeasesList().stream()
                            .noneMatch(lease -> lease.getID() == EXPIRING_LEASE);
            return expired ? null : leases.toString();
        });
    }
}

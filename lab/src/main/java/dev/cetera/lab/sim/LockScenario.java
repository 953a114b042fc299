package dev.cetera.lab.sim;

import com.google.protobuf.ByteString;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.api.v3lockpb.LockResponse;
import dev.cetera.lab.sim.client.SimEndpoints;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.reference.ReferenceLog;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Three clients queue for the same lock. The first holds it and the second cancels, so the third loses its predecessor
/// although the lock is still held. The scenario is inconclusive if a client is rejected or slow to enqueue. Confined
/// to the simulation thread.
final class LockScenario {
    private static final ByteString LOCK = ByteString.copyFromUtf8("lock");
    private static final long POLL_INTERVAL = 10 * EventQueue.MILLISECOND;
    private static final long ENQUEUE_TIMEOUT = 500 * EventQueue.MILLISECOND;

    /// The time within which a waiter sees a change and receives the resulting response.
    private static final long NOTIFY_WITHIN = 300 * EventQueue.MILLISECOND;

    private final FinalChecks finalChecks;
    private final SimEndpoints simEndpoints;
    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;

    LockScenario(FinalChecks finalChecks, SimEndpoints simEndpoints, ReferenceLog referenceLog, EventQueue eventQueue) {
        this.finalChecks = finalChecks;
        this.simEndpoints = simEndpoints;
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
    }

    /// Runs the scenario, which takes about a second and leaves the lock held.
    void run() throws Exception {
        var members = finalChecks.members();
        var first = new Contender(simEndpoints.channelTo(members.getFirst()));
        if (!awaitCondition(() -> first.key != null)) {
            return;
        }
        var second = new Contender(simEndpoints.channelTo(members.getLast()));
        if (!awaitCondition(() -> contenderKeys().size() == 2)) {
            return;
        }
        var third = new Contender(simEndpoints.channelTo(members.getFirst()));
        if (!awaitCondition(() -> contenderKeys().size() == 3)) {
            return;
        }
        eventQueue.runUntil(eventQueue.now() + NOTIFY_WITHIN);
        second.cancel();
        eventQueue.runUntil(eventQueue.now() + NOTIFY_WITHIN);
        ReferenceLog.check(
                third.key == null || !contenderKeys().contains(first.key),
                () -> "two clients hold the same lock at " + members.getFirst());
    }

    private boolean awaitCondition(BooleanSupplier condition) throws Exception {
        long deadline = eventQueue.now() + ENQUEUE_TIMEOUT;
        while (!condition.getAsBoolean() && eventQueue.now() < deadline) {
            eventQueue.runUntil(eventQueue.now() + POLL_INTERVAL);
        }
        return condition.getAsBoolean();
    }

    /// Returns the keys of all contenders. Each key includes its own lease ID, so a deleted key never reappears.
    private Set<ByteString> contenderKeys() {
        var model = referenceLog.model();
        var keys = model.keysAt(model.revision()).keySet();
        return keys.stream().filter(key -> key.startsWith(LOCK)).collect(Collectors.toSet());
    }

    private static final class Contender extends ClientCall.Listener<LockResponse> {
        private final ClientCall<LockRequest, LockResponse> call;

        /// The lock's key, once this contender has acquired it.
        private @Nullable ByteString key;

        Contender(Channel channel) {
            call = channel.newCall(LockGrpc.getLockMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.request(2);
            call.sendMessage(LockRequest.newBuilder().setName(LOCK).build());
            call.halfClose();
        }

        void cancel() {
            call.cancel("the contender cancels", null);
        }

        @Override
        public void onMessage(LockResponse response) {
            key = response.getKey();
        }
    }
}

package dev.cetera.lab.fuzz;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.metrics.Metrics;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Fuzz targets for gRPC requests. The services validate each message, and the requests that pass are applied.
final class RequestTargets {
    private static final RpcLimits LIMITS = new RpcLimits(128, 1 << 20);
    private static final String KV = "etcdserverpb.KV/";
    private static final String LEASE = "etcdserverpb.Lease/";

    private RequestTargets() {}

    /// Returns a target that sends a sequence of requests, each named by its method, to one member. The resulting
    /// state must survive a restart.
    static FuzzTarget requests() {
        var requests = EntryTargets.requests();
        var range = RangeRequest.newBuilder()
                .setKey(requests.get(2).getPut().getKey())
                .setLimit(3)
                .setKeysOnly(true)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .setMaxCreateRevision(9)
                .build();
        var seed = Bundle.of(
                        LEASE + "LeaseGrant",
                        requests.getFirst().getLeaseGrant().toByteArray())
                .withPart(KV + "Put", requests.get(2).getPut().toByteArray())
                .withPart(KV + "Txn", requests.get(4).getTxn().toByteArray())
                .withPart(KV + "Range", range.toByteArray())
                .withPart(KV + "DeleteRange", requests.get(5).getDeleteRange().toByteArray())
                .withPart(KV + "Compact", requests.get(7).getCompaction().toByteArray())
                .withPart(
                        "etcdserverpb.Maintenance/Alarm",
                        requests.get(6).getAlarm().toByteArray())
                .withPart(
                        "etcdserverpb.Cluster/MemberAdd",
                        MemberAddRequest.newBuilder()
                                .addPeerURLs("http://h:1")
                                .build()
                                .toByteArray())
                .withPart(LEASE + "LeaseKeepAlive", new byte[] {8, 7})
                .withPart(LEASE + "LeaseTimeToLive", new byte[] {8, 7, 16, 1})
                .withPart(LEASE + "LeaseRevoke", new byte[] {8, 7});
        return FuzzTarget.of("requests", List.of(seed.pack()), Set.of(), RequestTargets::call)
                .withMutations(Bundle.mutatingPart(ProtoMutation.INSTANCE))
                .withBudget(new Budget(64L << 20, 1_000, 5_000));
    }

    private static String call(byte[] input) throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            var services = new Services(
                    FakeMember.of(stateMachineFixture), LIMITS, new Metrics(Metrics.Detail.BASIC), List.of());
            var lastLabel = "nothing";
            for (var part : Bundle.unpack(input).parts()) {
                var method = services.lookupMethod(part.name(), null);
                lastLabel = method == null ? "unknown" : call(method, part.bytes());
            }
            stateMachineFixture.requireRestorable();
            return lastLabel;
        }
    }

    private static <Q, A> String call(ServerMethodDefinition<Q, A> method, byte[] message) throws IOException {
        var call = new Call<>(method.getMethodDescriptor());
        var listener = method.getServerCallHandler().startCall(call, new Metadata());
        listener.onReady();
        listener.onMessage(method.getMethodDescriptor().parseRequest(new ByteArrayInputStream(message)));
        listener.onHalfClose();
        var status = call.status;
        if (status == null) {
            throw new AssertionError(method.getMethodDescriptor().getFullMethodName() + " got no response");
        }
        if (status.getCode() == Status.Code.UNKNOWN && status.getDescription() == null) {
            throw new AssertionError("an error without a description: " + status);
        }
        listener.onComplete();
        return method.getMethodDescriptor().getBareMethodName() + " " + status.getCode();
    }

    /// A server call that serializes its responses and discards them.
    private static final class Call<Q, A> extends ServerCall<Q, A> {
        private final MethodDescriptor<Q, A> method;

        @Nullable
        Status status;

        Call(MethodDescriptor<Q, A> method) {
            this.method = method;
        }

        @Override
        public void request(int numMessages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {
            try (var bytes = method.streamResponse(message)) {
                bytes.readAllBytes();
            } catch (IOException e) {
                throw new AssertionError("cannot serialize a response", e);
            }
        }

        @Override
        public void close(Status finalStatus, Metadata trailers) {
            if (status != null) {
                throw new AssertionError("the call was closed twice: " + status + ", " + finalStatus);
            }
            status = finalStatus;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }

        @Override
        public Attributes getAttributes() {
            return Attributes.EMPTY;
        }
    }
}

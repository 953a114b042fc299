package dev.cetera.lab.transfer;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Relays reads and transactions to a member, and lets a test act before and after each.
final class SteppedKv extends KVGrpc.KVImplBase implements AutoCloseable {
    /// A moment in a command's run. Steps are numbered from 0, and a request reaches the member after an even one.
    record Step(int number, Object request) {
        boolean isBeforeTxn() {
            return isWrite() && number % 2 == 0;
        }

        boolean isAfterTxn() {
            return isWrite() && number % 2 == 1;
        }

        /// The comparisons of a trial cannot succeed.
        private boolean isWrite() {
            return request instanceof TxnRequest txn && txn.getCompare(0).getModRevision() >= 0;
        }
    }

    private final ManagedChannel channel;
    private final Server server;
    private final AtomicInteger steps = new AtomicInteger();
    private volatile Consumer<Step> action = _ -> {};

    SteppedKv(String member) throws IOException {
        channel = Grpc.newChannelBuilder(member.replace("http://", ""), InsecureChannelCredentials.create())
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(this)
                .build()
                .start();
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getPort();
    }

    /// Counts from 0 again. An action that throws a [StatusRuntimeException] fails the call with it.
    void atEachStep(Consumer<Step> nextAction) {
        steps.set(0);
        action = nextAction;
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> out) {
        relay(request, () -> KVGrpc.newBlockingStub(channel).range(request), out);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> out) {
        relay(request, () -> KVGrpc.newBlockingStub(channel).txn(request), out);
    }

    private <A> void relay(Object request, Supplier<A> call, StreamObserver<A> out) {
        int number = steps.getAndAdd(2);
        try {
            action.accept(new Step(number, request));
            var response = call.get();
            action.accept(new Step(number + 1, request));
            out.onNext(response);
            out.onCompleted();
        } catch (StatusRuntimeException e) {
            out.onError(e);
        }
    }

    @Override
    public void close() {
        server.shutdownNow();
        channel.shutdownNow();
    }
}

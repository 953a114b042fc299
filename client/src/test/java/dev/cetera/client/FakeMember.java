package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.LeaderResponse;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// A scripted member that rejects, ignores or serves requests. The test drives its watch streams.
final class FakeMember implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /// The ID of every granted lease.
    static final long GRANTED_LEASE_ID = 77;

    /// The errors for the next requests, in order.
    final Queue<Status> nextErrors = new ConcurrentLinkedQueue<>();
    /// All requests but those of the health service, by method.
    final List<String> calledMethods = new CopyOnWriteArrayList<>();
    /// The methods that were called with the `hasleader` metadata.
    final Set<String> leaderRequiredMethods = ConcurrentHashMap.newKeySet();
    /// The remote addresses from which each method was called.
    final Map<String, Set<SocketAddress>> remoteAddressesByMethod = new ConcurrentHashMap<>();
    final BlockingQueue<WatchStream> watchStreams = new LinkedBlockingQueue<>();
    final AtomicBoolean unresponsive = new AtomicBoolean();
    /// The deadline of the latest call of each method that had one.
    final Map<String, Deadline> deadlines = new ConcurrentHashMap<>();
    /// The number of connections accepted so far.
    final AtomicInteger connections = new AtomicInteger();
    final AtomicInteger logins = new AtomicInteger();
    final AtomicLong keepAliveTtl = new AtomicLong(1);
    /// The [System#nanoTime] of the latest lease grant request.
    final AtomicLong lastGrantNanos = new AtomicLong();
    /// Leases whose renewal returns a TTL of 0.
    final Set<Long> expiredLeases = ConcurrentHashMap.newKeySet();
    /// Leases whose revocation gets no response until the future completes.
    final Map<Long, CompletableFuture<?>> blockedRevocations = new ConcurrentHashMap<>();
    /// Leases whose renewal ends the stream, with "permission denied".
    final Set<Long> deniedLeases = ConcurrentHashMap.newKeySet();
    /// Releases the responses to blocked puts.
    final CountDownLatch putResponseLatch = new CountDownLatch(1);
    final AtomicBoolean blockPuts = new AtomicBoolean();
    /// The methods of the requests that passed the checks for a leader, in order.
    final List<String> admittedMethods = new CopyOnWriteArrayList<>();

    final AtomicInteger rejectedProbes = new AtomicInteger();
    /// Whether requests that require a leader are rejected.
    volatile boolean leaderless;

    /// The connections for which that holds too, as if a load balancer had passed them to such a member.
    final Set<SocketAddress> leaderlessConnections = ConcurrentHashMap.newKeySet();
    /// Whether requests other than health checks get no response, as at a follower of a failed leader.
    volatile boolean quorumLost;
    /// The error for every request, as at a learner.
    volatile @Nullable Status errorForAllCalls;
    /// The only valid token; null if authentication is disabled.
    volatile @Nullable String validToken;

    /// The client URLs of the voter in the member list.
    volatile List<String> clientUrls = List.of();

    /// The client URLs of the learner in the member list.
    volatile List<String> learnerUrls = List.of();

    volatile String version = "3.3.27";
    volatile ByteString value = ByteString.EMPTY;
    final long id;

    private final Server server;
    private final boolean secure;

    FakeMember(long id) throws IOException {
        this(id, 0);
    }

    FakeMember(long id, int port) throws IOException {
        this(id, port, InsecureServerCredentials.create());
    }

    FakeMember(long id, int port, ServerCredentials credentials) throws IOException {
        this(
                id,
                !(credentials instanceof InsecureServerCredentials),
                NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), credentials));
    }

    FakeMember(long id, boolean secure, NettyServerBuilder builder) throws IOException {
        this.id = id;
        this.secure = secure;
        server = builder.maxInboundMessageSize(16 << 20)
                .intercept(new FaultInterceptor())
                .addTransportFilter(new ServerTransportFilter() {
                    @Override
                    public Attributes transportReady(Attributes attributes) {
                        connections.incrementAndGet();
                        return attributes;
                    }
                })
                .addService(new KvService())
                .addService(new WatchService())
                .addService(new LeaseService())
                .addService(new ClusterService())
                .addService(new AuthService())
                .addService(new MaintenanceService())
                .addService(new FakeElectionService())
                .addService(healthService())
                .build()
                .start();
    }

    String endpoint() {
        return (secure ? "https" : "http") + "://127.0.0.1:" + port();
    }

    int port() {
        return server.getPort();
    }

    /// Opens a plaintext channel to this member. The caller shuts it down.
    ManagedChannel newChannel() {
        return NettyChannelBuilder.forAddress("127.0.0.1", port())
                .usePlaintext()
                .build();
    }

    int callCount(String method) {
        return (int) calledMethods.stream().filter(method::equals).count();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(1)
                .setMemberId(id)
                .setRevision(revision)
                .setRaftTerm(2)
                .build();
    }

    /// Responds to health checks with `UNIMPLEMENTED`, unless the member is unresponsive.
    private static ServerServiceDefinition healthService() {
        return ServerServiceDefinition.builder("grpc.health.v1.Health")
                .addMethod(
                        MethodDescriptor.<WatchRequest, WatchRequest>newBuilder()
                                .setType(MethodDescriptor.MethodType.UNARY)
                                .setFullMethodName("grpc.health.v1.Health/Check")
                                .setRequestMarshaller(ProtoUtils.marshaller(WatchRequest.getDefaultInstance()))
                                .setResponseMarshaller(ProtoUtils.marshaller(WatchRequest.getDefaultInstance()))
                                .build(),
                        (call, headers) -> {
                            call.close(Status.UNIMPLEMENTED, new Metadata());
                            return new ServerCall.Listener<>() {};
                        })
                .build();
    }

    /// Records each request, and rejects or ignores it as the test has configured.
    private final class FaultInterceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            var method = call.getMethodDescriptor().getBareMethodName();
            var deadline = Context.current().getDeadline();
            if (deadline != null) {
                deadlines.put(method, deadline);
            }
            if (!"Check".equals(method)) {
                remoteAddressesByMethod
                        .computeIfAbsent(String.valueOf(method), key -> ConcurrentHashMap.newKeySet())
                        .add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
                calledMethods.add(String.valueOf(method));
                if ("true".equals(headers.get(HAS_LEADER))) {
                    leaderRequiredMethods.add(String.valueOf(method));
                }
            }
            if (unresponsive.get()) {
                return new ServerCall.Listener<>() {};
            }
            boolean isCutOff =
                    leaderlessConnections.contains(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
            var rejection = (leaderless || isCutOff) && headers.containsKey(HAS_LEADER)
                    ? Refusal.NO_LEADER.status()
                    : errorForAllCalls;
            if (rejection != null) {
                if ("Check".equals(method)) {
                    rejectedProbes.incrementAndGet();
                }
                call.close(rejection, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            if ("Check".equals(method)) {
                return next.startCall(call, headers);
            }
            if (quorumLost || isCutOff) {
                return new ServerCall.Listener<>() {};
            }
            admittedMethods.add(String.valueOf(method));
            var token = validToken;
            if (token != null && !"Authenticate".equals(method) && !token.equals(headers.get(TOKEN))) {
                call.close(Refusal.INVALID_TOKEN.status(), new Metadata());
                return new ServerCall.Listener<>() {};
            }
            var error = nextErrors.poll();
            if (error != null) {
                call.close(error, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            return next.startCall(call, headers);
        }
    }

    private final class KvService extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
            if (request.getRevision() > 0) {
                responseObserver.onError(Refusal.COMPACTED.status().asRuntimeException());
                return;
            }
            responseObserver.onNext(RangeResponse.newBuilder()
                    .setHeader(header(7))
                    .setCount(1)
                    .addKvs(dev.cetera.api.mvccpb.KeyValue.newBuilder()
                            .setKey(request.getKey())
                            .setValue(value))
                    .build());
            responseObserver.onCompleted();
        }

        @Override
        public void put(PutRequest request, StreamObserver<dev.cetera.api.etcdserverpb.PutResponse> responseObserver) {
            if (blockPuts.get()) {
                try {
                    putResponseLatch.await();
                } catch (InterruptedException e) {
                    return; // the member is closed
                }
            }
            responseObserver.onNext(dev.cetera.api.etcdserverpb.PutResponse.newBuilder()
                    .setHeader(header(8))
                    .build());
            responseObserver.onCompleted();
        }
    }

    /// One watch stream, which the test drives.
    static final class WatchStream {
        final BlockingQueue<WatchRequest> requests = new LinkedBlockingQueue<>();
        private final StreamObserver<WatchResponse> responseObserver;

        WatchStream(StreamObserver<WatchResponse> responseObserver) {
            this.responseObserver = responseObserver;
        }

        void send(WatchResponse response) {
            responseObserver.onNext(response);
        }

        void fail(Status status) {
            responseObserver.onError(status.asRuntimeException());
        }
    }

    private final class WatchService extends WatchGrpc.WatchImplBase {
        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responseObserver) {
            var stream = new WatchStream(responseObserver);
            watchStreams.add(stream);
            return new StreamObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    stream.requests.add(request);
                }

                @Override
                public void onError(Throwable error) {}

                @Override
                public void onCompleted() {}
            };
        }
    }

    private final class LeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> responseObserver) {
            lastGrantNanos.set(System.nanoTime());
            responseObserver.onNext(LeaseGrantResponse.newBuilder()
                    .setHeader(header(9))
                    .setID(GRANTED_LEASE_ID)
                    .setTTL(request.getTTL())
                    .build());
            responseObserver.onCompleted();
        }

        @Override
        public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> responseObserver) {
            var unused = blockedRevocations
                    .getOrDefault(request.getID(), CompletableFuture.allOf())
                    .thenRun(() -> {
                        responseObserver.onNext(LeaseRevokeResponse.newBuilder()
                                .setHeader(header(9))
                                .build());
                        responseObserver.onCompleted();
                    });
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
                StreamObserver<LeaseKeepAliveResponse> responseObserver) {
            return new StreamObserver<>() {
                private final ArrayDeque<Long> renewedIds = new ArrayDeque<>();
                private boolean ended;

                @Override
                public void onNext(LeaseKeepAliveRequest request) {
                    if (unresponsive.get() || ended) {
                        return;
                    }
                    if (deniedLeases.contains(request.getID())) {
                        ended = true;
                        responseObserver.onError(
                                Refusal.PERMISSION_DENIED.status().asRuntimeException());
                        return;
                    }
                    calledMethods.add("renewal");
                    calledMethods.add("renewal of " + request.getID());
                    renewedIds.add(request.getID());
                    responseObserver.onNext(LeaseKeepAliveResponse.newBuilder()
                            .setHeader(header(9))
                            .setID(renewedIds.remove())
                            .setTTL(expiredLeases.contains(request.getID()) ? 0 : keepAliveTtl.get())
                            .build());
                }

                @Override
                public void onError(Throwable error) {}

                @Override
                public void onCompleted() {}
            };
        }
    }

    private final class ClusterService extends ClusterGrpc.ClusterImplBase {
        @Override
        public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> responseObserver) {
            responseObserver.onNext(MemberListResponse.newBuilder()
                    .setHeader(header(7))
                    .addMembers(Member.newBuilder().setID(id).addAllClientURLs(clientUrls))
                    .addMembers(
                            Member.newBuilder().setID(id + 1).setIsLearner(true).addAllClientURLs(learnerUrls))
                    .build());
            responseObserver.onCompleted();
        }
    }

    private final class AuthService extends AuthGrpc.AuthImplBase {
        @Override
        public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> responseObserver) {
            logins.incrementAndGet();
            var token = validToken;
            if (token == null) {
                responseObserver.onError(Refusal.AUTH_NOT_ENABLED.status().asRuntimeException());
            } else if (!request.getPassword().equals("right")) {
                responseObserver.onError(Refusal.AUTH_FAILED.status().asRuntimeException());
            } else {
                responseObserver.onNext(
                        AuthenticateResponse.newBuilder().setToken(token).build());
                responseObserver.onCompleted();
            }
        }
    }

    /// Reports one leader.
    private final class FakeElectionService extends ElectionGrpc.ElectionImplBase {
        @Override
        public void observe(LeaderRequest request, StreamObserver<LeaderResponse> responseObserver) {
            responseObserver.onNext(LeaderResponse.newBuilder()
                    .setHeader(header(7))
                    .setKv(dev.cetera.api.mvccpb.KeyValue.newBuilder().setKey(request.getName()))
                    .build());
        }
    }

    /// Reports its version. A snapshot stalls after the first chunk.
    private final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
        @Override
        public void status(StatusRequest request, StreamObserver<StatusResponse> responseObserver) {
            responseObserver.onNext(StatusResponse.newBuilder()
                    .setHeader(header(7))
                    .setVersion(version)
                    .build());
            responseObserver.onCompleted();
        }

        @Override
        public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> responseObserver) {
            responseObserver.onNext(SnapshotResponse.newBuilder()
                    .setRemainingBytes(4)
                    .setBlob(ByteString.copyFromUtf8("half"))
                    .build());
        }
    }
}

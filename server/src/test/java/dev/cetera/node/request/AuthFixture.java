package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.grantPermissionRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.disk.FakeDisk;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.service.Services;
import dev.cetera.rpc.watch.WatchContext;
import dev.cetera.rpc.watch.WatchDispatcher;
import dev.cetera.rpc.watch.WatchFeed;
import dev.cetera.rpc.watch.WatchService;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.token.TokenProvider;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// A member with all its services, for sending requests as different users. Confined to the test thread.
public final class AuthFixture implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /// The status and responses of a call.
    ///
    /// @param status null while it is open
    public record CallResult(@Nullable Status status, List<byte[]> messages) {
        public String errorText() {
            return status == null ? "" : Objects.requireNonNullElse(status.getDescription(), "");
        }
    }

    /// A call that is still open.
    final class OpenCall<Q, A> {
        final RecordingCall<Q, A> call;
        final ServerCall.Listener<Q> listener;

        OpenCall(RecordingCall<Q, A> call, ServerCall.Listener<Q> listener) {
            this.call = call;
            this.listener = listener;
        }

        void send(MessageLite request) throws Exception {
            listener.onMessage(call.method.parseRequest(new ByteArrayInputStream(request.toByteArray())));
            runUntilIdle();
        }

        CallResult result() {
            return new CallResult(call.status, call.messages);
        }
    }

    static final class RecordingCall<Q, A> extends ServerCall<Q, A> {
        private final MethodDescriptor<Q, A> method;
        private final List<byte[]> messages = new ArrayList<>();
        private @Nullable Status status;

        RecordingCall(MethodDescriptor<Q, A> method) {
            this.method = method;
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {
            try (var bytes = method.streamResponse(message)) {
                messages.add(bytes.readAllBytes());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public void close(Status closeStatus, Metadata trailers) {
            assertThat(status).isNull();
            status = closeStatus;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }
    }

    /// Counts the slow operations.
    static final class CountingHasher implements PasswordHasher {
        private final Bcrypt bcrypt = new Bcrypt(4, new SecureRandom());
        int hashCount;
        int checkCount;

        @Override
        public ByteString hash(String password) {
            hashCount++;
            return bcrypt.hash(password);
        }

        @Override
        public boolean matches(ByteString hash, String password) {
            checkCount++;
            return bcrypt.matches(hash, password);
        }

        @Override
        public String randomPassword() {
            return bcrypt.randomPassword();
        }
    }

    final CountingHasher hasher = new CountingHasher();
    final SteppedEngine member;
    final LocalNode node;
    final Services services;
    private final WatchDispatcher watchDispatcher;
    private final Map<String, String> tokens = new HashMap<>();

    public AuthFixture() throws Exception {
        this(new FakeDisk(1));
    }

    AuthFixture(FakeDisk disk) throws Exception {
        this(disk, new SimpleTokenProvider(Long.MAX_VALUE / 4, () -> 0, new Random(1)));
    }

    AuthFixture(FakeDisk disk, TokenProvider tokenProvider) throws Exception {
        var feed = new WatchFeed();
        member = new SteppedEngine(
                disk,
                SteppedEngine.Settings.DEFAULTS,
                feed,
                environment -> environment.withTokens(tokenProvider).withPasswordHasher(hasher));
        member.engine.timers().tick();
        member.runUntilIdle();
        node = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
        var watchContext = WatchContext.of(node);
        watchDispatcher = feed.attach(
                member.engine.machine().store(),
                revision -> new EventRing(128, 1 << 20, revision),
                watchContext,
                WatchLimits.DEFAULTS,
                1_000_000_000,
                new WatchDispatcher.Environment(member.time(), Runnable::run, () -> {}));
        var limits = new RpcLimits(128, 1_500_000);
        services = new Services(
                node,
                limits,
                new Metrics(Metrics.Detail.BASIC),
                List.of(new WatchService(watchDispatcher, limits, RequestInterceptor.NONE).definition()),
                Runnable::run);
    }

    void runUntilIdle() throws Exception {
        boolean progressed = true;
        while (progressed) {
            member.runUntilIdle();
            progressed = watchDispatcher.runBatch();
        }
        assertThat(member.fatalErrors).isEmpty();
    }

    // Users, managed by the member itself

    <T extends Message> T authRequest(InternalRaftRequest.Builder request, Class<T> type) throws Exception {
        var callback = new RecordingCallback<T>();
        node.authRequest(request, type, callback);
        runUntilIdle();
        assertThat(callback.refusals).isEmpty();
        return callback.values.getFirst();
    }

    private void authRequest(InternalRaftRequest.Builder request) throws Exception {
        authRequest(request, Message.class);
    }

    /// A user with a role of the same name that has one permission; null for none.
    void addUser(String name, Permission.@Nullable Type type, String key, String end) throws Exception {
        authRequest(InternalRaftRequest.newBuilder().setAuthUserAdd(userAddRequest(name, "pw")));
        if (type != null) {
            authRequest(InternalRaftRequest.newBuilder()
                    .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
            authRequest(InternalRaftRequest.newBuilder()
                    .setAuthRoleGrantPermission(grantPermissionRequest(
                            name,
                            Permission.newBuilder()
                                    .setPermType(type)
                                    .setKey(ByteString.copyFromUtf8(key))
                                    .setRangeEnd(ByteString.copyFromUtf8(end)))));
            grantRole(name, name);
        }
    }

    void grantRole(String user, String role) throws Exception {
        authRequest(InternalRaftRequest.newBuilder().setAuthUserGrantRole(grantRoleRequest(user, role)));
    }

    /// Adds the user root, and enables authentication.
    public void enableAuth() throws Exception {
        addUser("root", null, "", "");
        grantRole("root", "root");
        authRequest(InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    }

    /// The token of a user, all of whom have the same password.
    String token(String user) throws Exception {
        var cached = tokens.get(user);
        if (cached != null) {
            return cached;
        }
        var callback = new RecordingCallback<AuthenticateResponse>();
        node.authenticate(authenticateRequest(user, "pw"), callback);
        runUntilIdle();
        assertThat(callback.refusals).isEmpty();
        var token = callback.values.getFirst().getToken();
        tokens.put(user, token);
        return token;
    }

    // Calls

    Metadata headersFor(String user) throws Exception {
        return headersWithToken(token(user));
    }

    static Metadata headersWithToken(String token) {
        var headers = new Metadata();
        headers.put(TOKEN, token);
        return headers;
    }

    public static Metadata anonymous() {
        return new Metadata();
    }

    /// Sends one request, half-closes the call, and cancels it if it stays open.
    public CallResult call(String method, MessageLite request, Metadata headers) throws Exception {
        var openCall = open(method, headers);
        if (openCall.call.status == null) {
            openCall.send(request);
        }
        if (openCall.call.status == null) {
            openCall.listener.onHalfClose();
            runUntilIdle();
        }
        if (openCall.call.status == null) {
            openCall.listener.onCancel();
            runUntilIdle();
        }
        return openCall.result();
    }

    OpenCall<?, ?> open(String method, Metadata headers) throws Exception {
        var definition = Objects.requireNonNull(
                services.lookupMethod(method.contains(".") ? method : "etcdserverpb." + method, null), method);
        return open(definition, headers);
    }

    private <Q, A> OpenCall<Q, A> open(ServerMethodDefinition<Q, A> definition, Metadata headers) throws Exception {
        var call = new RecordingCall<>(definition.getMethodDescriptor());
        var listener = definition.getServerCallHandler().startCall(call, headers);
        runUntilIdle();
        return new OpenCall<>(call, listener);
    }

    @Override
    public void close() throws IOException {
        member.close();
    }
}

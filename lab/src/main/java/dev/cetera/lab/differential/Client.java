package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.differential.Finding.Kind;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Sends requests to the members of one cluster. Requests and responses contain [Placeholders].
///
/// Confined to its [Deployment].
final class Client implements AutoCloseable {
    /// The errors after which a client logs in again.
    static final String STALE_TOKEN = "invalid auth token|revision.* is old";

    /// Longer than the members' request timeout of 7 s.
    private static final Duration DEADLINE = Duration.ofSeconds(15);

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private static final Request BARRIER_READ = new Request(
            "Range", RangeRequest.newBuilder().setKey(Values.bytes("barrier")).build());

    private static final Pattern APPLIED_INDEX = Pattern.compile("(?m)^etcd_server_proposals_applied_total (\\S+)$");

    private final Processes processes;
    private final Placeholders placeholders = new Placeholders();
    private final Topology topology;
    private final Supplier<TrackedState> trackedState;
    private final boolean encodesEmptyEnds;
    private final Map<Integer, RawConnection> connections = new HashMap<>();

    /// Root's token for each member, kept separate from the tokens of the script's callers.
    private final Map<Integer, String> rootTokens = new HashMap<>();

    /// The members that have applied all entries so far.
    private final Set<Integer> caughtUpMembers = new HashSet<>();

    Client(Processes processes, Topology topology, Supplier<TrackedState> trackedState, boolean encodesEmptyEnds) {
        this.encodesEmptyEnds = encodesEmptyEnds;
        this.processes = processes;
        this.topology = topology;
        this.trackedState = trackedState;
        for (int number = 1; number <= Topology.MAX_MEMBERS; number++) {
            var member = processes.member(number);
            placeholders.register(number, member.peerUrl(), member.endpoint());
        }
    }

    Placeholders placeholders() {
        return placeholders;
    }

    /// Makes one attempt. Streamed responses are merged into one, except that only the first response of Observe is
    /// read.
    Outcome attempt(int member, @Nullable String token, Request request) {
        if (!request.rpc().isReadOnly()) {
            caughtUpMembers.clear();
        }
        Message resolved = placeholders.resolve(request.message());
        Message wireRequest = encodesEmptyEnds ? Messages.withExplicitEmpty(resolved, "range_end") : resolved;
        var options = CallOptions.DEFAULT.withDeadlineAfter(DEADLINE);
        var context = Context.current().withCancellation();
        Context previous = context.attach();
        try {
            Iterator<Message> responses = ClientCalls.blockingServerStreamingCall(
                    channel(member, token), request.rpc().method(), options, wireRequest);
            if (!responses.hasNext()) {
                return new Outcome(null, "OK: no response");
            }
            Message.Builder merged = responses.next().toBuilder();
            var blob = merged.getDescriptorForType().findFieldByName("blob");
            while (!request.rpc().is("Observe") && responses.hasNext()) {
                Message next = responses.next();
                var blobSoFar = blob == null ? null : (ByteString) merged.getField(blob);
                merged.mergeFrom(next);
                if (blobSoFar != null) {
                    merged.setField(blob, blobSoFar.concat((ByteString) next.getField(blob)));
                }
            }
            return Outcome.of(placeholders.toPlaceholders(merged.build()));
        } catch (StatusRuntimeException e) {
            return Outcome.of(e.getStatus());
        } finally {
            context.detachAndCancel(previous, null);
        }
    }

    /// Returns a definite outcome. Only idempotent requests are retried.
    Outcome send(int member, @Nullable String token, Request request) {
        var lastOutcome = new AtomicReference<Outcome>();
        processes.await(request.rpc().name(), () -> {
            Outcome outcome = attempt(member, token, request);
            lastOutcome.set(outcome);
            if (outcome.isIndefinite() && !isIdempotent(request)) {
                throw processes.failure(Kind.TIMEOUT, request.rpc().name(), "m" + member + ": " + outcome);
            }
            return outcome.isIndefinite() ? "m" + member + ": " + outcome : null;
        });
        return Objects.requireNonNull(lastOutcome.get());
    }

    private static boolean isIdempotent(Request request) {
        return request.rpc().isReadOnly()
                || request.rpc().is("Authenticate", "LeaseKeepAlive")
                || (request.message() instanceof AlarmRequest alarm
                        && alarm.getAction() == AlarmRequest.AlarmAction.GET);
    }

    /// As [#send], with a valid token of root if authentication is enabled.
    Outcome sendAsRoot(int member, Request request) {
        Outcome outcome = send(member, rootToken(member), request);
        if (outcome.failedWith(STALE_TOKEN)) {
            rootTokens.remove(member);
            outcome = send(member, rootToken(member), request);
        }
        return outcome;
    }

    /// As [#attempt], as root. If the token is stale, the next attempt has a new one.
    Outcome attemptAsRoot(int member, Request request) {
        Outcome outcome = attempt(member, rootToken(member), request);
        if (outcome.failedWith(STALE_TOKEN)) {
            rootTokens.remove(member);
        }
        return outcome;
    }

    /// Returns root's token for `member`, or null if authentication is disabled.
    @Nullable
    String rootToken(int member) {
        if (!trackedState.get().authEnabled()) {
            return null;
        }
        if (!rootTokens.containsKey(member)) {
            // A learner issues no tokens.
            boolean learner = topology.learners().contains(member);
            Outcome login = send(learner ? topology.leader() : member, null, login(Caller.ROOT, trackedState.get()));
            if (!login.succeeded()) {
                throw processes.failure(Kind.STATE, "root's password", "m" + member + ": " + login);
            }
            rootTokens.put(member, login.as(AuthenticateResponse.class).getToken());
            if (learner) {
                catchUp(member);
            }
        }
        return rootTokens.get(member);
    }

    static Request login(String user, TrackedState trackedState) {
        return new Request(
                "Authenticate",
                AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword(trackedState.password(user))
                        .build());
    }

    /// Waits until a member has applied every entry that was acknowledged so far.
    void catchUp(int member) {
        if (caughtUpMembers.contains(member)) {
            return;
        }
        if (topology.learners().contains(member)) {
            catchUp(topology.leader());
            long target = appliedIndex(topology.leader());
            processes.await("learner", () -> appliedIndex(member) >= target ? null : "m" + member + " lags");
        } else {
            // A linearizable read waits for the entries before it checks permissions, so it needs no token.
            var _ = send(member, null, BARRIER_READ);
        }
        caughtUpMembers.add(member);
    }

    /// Reads the index from `/metrics`, which needs no token.
    private long appliedIndex(int member) {
        var index = APPLIED_INDEX.matcher(get(member, "/metrics"));
        return index.find() ? (long) Double.parseDouble(index.group(1)) : -1;
    }

    /// Returns the body of an HTTP response from the client port, or the error.
    String get(int member, String path) {
        try {
            return processes.member(member).get(path).body();
        } catch (IOException e) {
            return e.toString();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    Channel channel(int member, @Nullable String token) {
        var channel = connections
                .computeIfAbsent(member, number -> new RawConnection(processes.member(number)))
                .channel();
        channel.resetConnectBackoff();
        if (token == null) {
            return channel;
        }
        var headers = new Metadata();
        headers.put(TOKEN, token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /// Closes all connections and drops root's tokens, which a restart or a snapshot may invalidate.
    @Override
    public void close() {
        connections.values().forEach(RawConnection::close);
        connections.clear();
        rootTokens.clear();
        caughtUpMembers.clear();
    }
}

package dev.cetera.ctl.doctor;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.client.call.ConnectFailures;
import dev.cetera.ctl.rpc.ConnectionDiagnosis;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.prometheus.MemberMetrics;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The connections of an examination to the members of a live cluster. Every request goes to one endpoint and has a
/// timeout.
/// Thread-safe.
public final class ClusterClient implements AutoCloseable {
    /// How long a call may wait before the endpoint is tested for a refused connection. The transport reconnects until
    /// the deadline, which would make each stopped member cost the whole timeout.
    private static final Duration FIRST_ATTEMPT_TIMEOUT = Duration.ofMillis(500);

    private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_THREADS = 16;

    private final Target target;
    private final Duration timeout;
    private final Rpc rpc;
    private final MemberHttp http;
    private final String loginFailure;

    /// The result of contacting an endpoint.
    ///
    /// @param state null if the endpoint is unreachable
    /// @param failure why there is no state or no status; empty otherwise
    public record Probe(String endpoint, @Nullable MemberState state, String failure) {}

    /// Sends the request for one item of [#inParallel].
    public interface Request<T, R> {
        R send(T item) throws InterruptedException;
    }

    private ClusterClient(Target target, Duration timeout, Rpc rpc, String loginFailure) {
        this.target = target;
        this.timeout = timeout;
        this.rpc = rpc;
        this.http = new MemberHttp(target, timeout);
        this.loginFailure = loginFailure;
    }

    /// Connects to the cluster. Authentication needs a quorum, so this continues without credentials unless they
    /// are explicitly rejected.
    public static ClusterClient connect(Target target, Duration timeout) throws CommandException {
        try {
            try {
                return new ClusterClient(target, timeout, Rpc.connect(target), "");
            } catch (RpcException e) {
                if (isError(e, Refusal.AUTH_FAILED, Refusal.NO_PASSWORD_USER)) {
                    throw new CommandException(ExitCode.BAD_CONNECTION, e.getMessage());
                }
                return new ClusterClient(
                        target, timeout, Rpc.connect(target.withLogin(null)), String.valueOf(e.getMessage()));
            }
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }

    Target target() {
        return target;
    }

    public MemberHttp http() {
        return http;
    }

    /// Returns why logging in failed; empty if it succeeded or was not requested.
    public String loginFailure() {
        return loginFailure;
    }

    /// Makes a unary call to one endpoint.
    ///
    /// @throws RpcException if the call fails
    public <Q, A> A call(String endpoint, MethodDescriptor<Q, A> method, Q request) {
        return rpc.callAt(endpoint, method, request, timeout);
    }

    static boolean isError(RpcException failure, Refusal... refusals) {
        return Stream.of(refusals)
                .anyMatch(refusal -> String.valueOf(failure.getMessage()).endsWith(refusal.text()));
    }

    /// Whether a call failed for lack of a user or a permission.
    public static boolean isDenied(RpcException failure) {
        return isError(
                failure,
                Refusal.PERMISSION_DENIED,
                Refusal.RAW_PERMISSION_DENIED,
                Refusal.USER_EMPTY,
                Refusal.RAW_USER_EMPTY,
                Refusal.RAW_USER_NOT_FOUND,
                Refusal.USER_NOT_FOUND,
                Refusal.INVALID_TOKEN,
                Refusal.RAW_INVALID_TOKEN);
    }

    /// Requests a member's status, metrics and member list.
    public Probe probe(String endpoint) throws InterruptedException {
        StatusResponse status = null;
        var failure = "";
        try {
            status = status(endpoint);
        } catch (RpcException e) {
            failure = String.valueOf(e.getMessage());
            if (!isDenied(e)) {
                return new Probe(endpoint, null, endpoint + ": " + failure);
            }
        } catch (IOException | IllegalArgumentException e) {
            return new Probe(endpoint, null, String.valueOf(e.getMessage()));
        }
        var response = http.get(endpoint, "/metrics");
        var metrics = MemberMetrics.parse(response.status() == 200 ? response.body() : "", "etcd_", "cetera_");
        long id = status == null ? metrics.memberId() : status.getHeader().getMemberId();
        var members = status != null && status.getIsLearner() ? List.<Member>of() : members(endpoint);
        return new Probe(endpoint, new MemberState(id, "", endpoint, status, metrics, members), failure);
    }

    /// Requests an endpoint's status.
    ///
    /// @throws IOException with the diagnosis, if no connection can be established
    private StatusResponse status(String endpoint) throws IOException, InterruptedException {
        var method = MaintenanceGrpc.getStatusMethod();
        var request = StatusRequest.getDefaultInstance();
        try {
            return rpc.callAt(endpoint, method, request, FIRST_ATTEMPT_TIMEOUT);
        } catch (RpcException firstFailure) {
            if (isDenied(firstFailure)) {
                throw firstFailure;
            }
        }
        var diagnosis = String.join(
                "",
                ConnectionDiagnosis.runAll(
                        DIAGNOSIS_TIMEOUT, List.of(() -> ConnectionDiagnosis.of(endpoint, target.encryption()))));
        if (diagnosis.endsWith(ConnectFailures.REFUSED) || diagnosis.endsWith(ConnectFailures.NO_SUCH_HOST)) {
            throw new IOException(diagnosis);
        }
        try {
            return call(endpoint, method, request);
        } catch (RpcException e) {
            if (diagnosis.isEmpty() || isDenied(e)) {
                throw e;
            }
            throw new IOException(diagnosis, e);
        }
    }

    private List<Member> members(String endpoint) {
        try {
            return call(endpoint, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                    .getMembersList();
        } catch (RpcException _) {
            return List.of();
        }
    }

    /// Sends one request for each item concurrently, and returns the results in the order of the items.
    public static <T, R> List<R> inParallel(Collection<T> items, Request<T, R> request) throws InterruptedException {
        var executor = Executors.newFixedThreadPool(
                MAX_THREADS, Thread.ofPlatform().name("doctor").daemon().factory());
        try {
            var tasks = items.stream()
                    .<Callable<R>>map(item -> () -> request.send(item))
                    .toList();
            var results = new ArrayList<R>();
            for (var result : executor.invokeAll(tasks)) {
                results.add(result.get());
            }
            return results;
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } finally {
            executor.shutdownNow();
        }
    }

    @Override
    public void close() {
        http.close();
        rpc.close();
    }
}

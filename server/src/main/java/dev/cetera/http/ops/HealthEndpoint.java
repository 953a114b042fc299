package dev.cetera.http.ops;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.golang.GoJson;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Assessment.Probes;
import dev.cetera.node.Node;
import dev.cetera.version.Feature;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Serves `/health`. The member is healthy if it has not diverged, no alarm is active, there is a leader, and a
/// linearizable read succeeds within a second (from release 3.4, within the request timeout). As in etcd 3.5 and later,
/// alarms named in `exclude` are ignored, and `serializable=true` needs no leader, because killing members that lack a
/// quorum keeps the quorum from recovering. Nor does it fail on a full disk or a divergence, which a restart does not
/// repair. Thread-safe.
final class HealthEndpoint implements HttpRouter.Handler {
    private static final Log LOG = Log.of("etcdserver/api/etcdhttp");
    private static final long DEADLINE_MILLIS = 1000;

    private final Node node;
    private final Metrics metrics;
    private final BooleanSupplier servesClients;

    HealthEndpoint(Node node, Metrics metrics, BooleanSupplier servesClients) {
        this.servesClients = servesClients;
        this.node = node;
        this.metrics = metrics;
    }

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        if (!request.isRead()) {
            reply.accept(Response.methodNotAllowed("GET"));
            return;
        }
        var excluded = request.parameters("exclude");
        var alarms = node.alarms().stream()
                .filter(alarm -> !excluded.contains(alarm.getAlarm().name()))
                .toList();
        var diskError = node.diskError();
        boolean isSerializable = request.parameters("serializable").contains("true");
        if (node.divergence() != null && !isSerializable) {
            LOG.warning("/health error; " + node.divergence() + " (status code 503)");
            reply.accept(unhealthy("DIVERGED"));
        } else if (!alarms.isEmpty()) {
            var alarm = alarms.getFirst();
            LOG.warning("/health error due to an alarm memberID:" + Long.toUnsignedString(alarm.getMemberID())
                    + " alarm:" + alarm.getAlarm() + " ");
            reply.accept(unhealthy(reason(alarm.getAlarm())));
        } else if (isSerializable) {
            ProbeReads.serializable(node, error -> reply.accept(error == null ? healthy() : readFailed(error)));
        } else if (node.health().abstentionWait() != null) {
            reply.accept(notServing());
        } else if (diskError != null) {
            LOG.warning("/health error; " + diskError + " (status code 503)");
            reply.accept(unhealthy("DISK FULL"));
        } else if (!node.hasLeader()) {
            LOG.warning("/health error; no leader (status code 503)");
            reply.accept(unhealthy("RAFT NO LEADER"));
        } else {
            var result = new CompletableFuture<Optional<String>>();
            if (!Feature.HEALTH_REASON.in(node.release())) {
                var _ = result.completeOnTimeout(
                        Optional.of(Refusal.TIMED_OUT.text()), DEADLINE_MILLIS, TimeUnit.MILLISECONDS);
            }
            var _ = result.thenAccept(
                    error -> reply.accept(error.map(this::readFailed).orElseGet(this::readSucceeded)));
            ProbeReads.linearizable(node, Probes::isHealthy, error -> result.complete(Optional.ofNullable(error)));
        }
    }

    /// Returns the response of a member that has yet to serve clients. It has a reason at every release, because it may
    /// last until an operator acts.
    Response notServing() {
        metrics.server.healthFailures.increment();
        var wait = node.health().abstentionWait();
        var reason = wait == null ? "NOT SERVING" : "NOT VOTING: this member is " + wait;
        return Response.error(503, "{\"health\":\"false\",\"reason\":" + GoJson.quote(reason) + "}");
    }

    private Response readSucceeded() {
        return servesClients.getAsBoolean() ? healthy() : unhealthy("NOT SERVING");
    }

    private Response readFailed(String error) {
        LOG.warning("/health error; QGET failed " + error + " (status code 503)");
        return unhealthy("RANGE ERROR:" + error);
    }

    private Response healthy() {
        metrics.server.healthSuccess.increment();
        LOG.info("/health OK (status code 200)");
        return Response.text(200, body(true, ""));
    }

    private static String reason(AlarmType alarm) {
        return "ALARM " + (alarm == AlarmType.NOSPACE || alarm == AlarmType.CORRUPT ? alarm.name() : "UNKNOWN");
    }

    private String body(boolean healthy, String reason) {
        return "{\"health\":\"" + healthy + "\""
                + (Feature.HEALTH_REASON.in(node.release()) ? ",\"reason\":" + GoJson.quote(reason) : "") + "}";
    }

    private Response unhealthy(String reason) {
        metrics.server.healthFailures.increment();
        return Response.error(503, body(false, reason));
    }
}

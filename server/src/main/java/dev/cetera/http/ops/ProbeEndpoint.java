package dev.cetera.http.ops;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Assessment;
import dev.cetera.node.Node;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the liveness and readiness probes `/livez` and `/readyz`, as in etcd 3.4.29 and later. Checks named in
/// `exclude` are skipped, and `verbose` reports the result of each check. Thread-safe.
final class ProbeEndpoint implements HttpRouter.Handler {
    private static final Log LOG = Log.of("etcdserver/api/etcdhttp");

    private enum Check {
        DATA_CORRUPTION,
        SERIALIZABLE_READ,
        LINEARIZABLE_READ,
        NON_LEARNER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Node node;
    private final Metrics metrics;
    private final BooleanSupplier servesClients;
    private final String type;
    private final List<Check> checks;

    /// Whether this endpoint serves a single check, which runs regardless of `exclude` and of the release.
    private final boolean isSingleCheck;

    private ProbeEndpoint(
            Node node,
            Metrics metrics,
            BooleanSupplier servesClients,
            String type,
            List<Check> checks,
            boolean isSingleCheck) {
        this.servesClients = servesClients;
        this.node = node;
        this.metrics = metrics;
        this.type = type;
        this.checks = checks;
        this.isSingleCheck = isSingleCheck;
    }

    /// Returns the routes of both probes and of each of their checks. `/livez` does not depend on other members,
    /// because restarting this one does not bring them back.
    static Map<String, HttpRouter.Handler> routes(Node node, Metrics metrics, BooleanSupplier servesClients) {
        var routes = new HashMap<String, HttpRouter.Handler>();
        Map.of("livez", List.of(Check.SERIALIZABLE_READ), "readyz", List.of(Check.values()))
                .forEach((type, checks) -> {
                    routes.put("/" + type, new ProbeEndpoint(node, metrics, servesClients, type, checks, false));
                    for (var check : checks) {
                        routes.put(
                                "/" + type + "/" + check,
                                new ProbeEndpoint(node, metrics, servesClients, type, List.of(check), true));
                    }
                });
        return routes;
    }

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        if (!request.isRead()) {
            reply.accept(Response.methodNotAllowed("GET"));
            return;
        }
        var excluded = request.parameters("exclude");
        var selected = checks.stream()
                .filter(check -> isSingleCheck || !excluded.contains(check.toString()))
                .filter(check -> isSingleCheck
                        || check != Check.NON_LEARNER
                        || Feature.NON_LEARNER_CHECK.in(node.release())
                        || node.report().getAutopilot())
                .toList();
        Consumer<@Nullable String> respond = readError -> reply.accept(evaluate(request, selected, readError));
        if (selected.contains(Check.LINEARIZABLE_READ)) {
            ProbeReads.linearizable(node, Assessment.Probes::isReady, respond);
        } else if (selected.contains(Check.SERIALIZABLE_READ)) {
            ProbeReads.serializable(node, respond);
        } else {
            respond.accept(null);
        }
    }

    /// Evaluates the checks and returns the response.
    ///
    /// @param readError the error of the read, or null if it succeeded or was not attempted
    private Response evaluate(Request request, List<Check> selected, @Nullable String readError) {
        var lines = new ArrayList<String>();
        boolean passed = true;
        for (var check : selected) {
            var failure = failureOf(check, readError);
            passed &= failure == null;
            metrics.probes.recordCheck(type, check.toString(), failure == null);
            lines.add(failure == null ? "[+]" + check + " ok" : "[-]" + check + " failed: " + failure);
        }
        if (!passed) {
            LOG.warning(request.path() + " error; " + String.join(", ", lines) + " (status code 503)");
            return Response.error(503, String.join("\n", lines) + "\n");
        }
        if (request.parameters("verbose").isEmpty()) {
            lines.clear();
        }
        lines.add("ok\n");
        return Response.text(200, String.join("\n", lines)).withHeader("X-Content-Type-Options", "nosniff");
    }

    private @Nullable String failureOf(Check check, @Nullable String readError) {
        return switch (check) {
            case DATA_CORRUPTION -> isCorrupt() ? "alarm activated: CORRUPT" : node.divergence();
            case SERIALIZABLE_READ ->
                node.health().current().probes().liveness() == Assessment.Verdict.PASS ? null : readError;
            case LINEARIZABLE_READ ->
                readError == null && !servesClients.getAsBoolean() ? "the member is starting or stopping" : readError;
            case NON_LEARNER -> node.isLearner() ? "not supported for learner" : null;
        };
    }

    private boolean isCorrupt() {
        return node.alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
    }
}

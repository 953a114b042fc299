package dev.cetera.peer.api;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.node.Callback;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.Node;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Serves Cetera's own peer endpoints for autopilot and the cluster status. Stateless.
public final class AutopilotEndpoints {
    public static final String REPORT_PATH = "/members/report";

    private AutopilotEndpoints() {}

    /// Returns the routes of a running member.
    ///
    /// @param credentials returns what the certificates of a join request prove
    public static Map<String, HttpRouter.Handler> routes(
            Node node, Function<JoinRequest, JoinCredentials> credentials) {
        return Map.of(
                REPORT_PATH,
                report(node::report),
                "/members/join",
                (request, reply) -> join(node, credentials, request, reply));
    }

    public static HttpRouter.Handler report(Supplier<MemberReport> report) {
        return (request, reply) -> reply.accept(
                request.method().equals("GET") ? protobuf(report.get()) : Response.methodNotAllowed("GET"));
    }

    private static void join(
            Node node, Function<JoinRequest, JoinCredentials> credentials, Request request, Consumer<Response> reply) {
        if (!request.method().equals("POST")) {
            reply.accept(Response.methodNotAllowed("POST"));
            return;
        }
        JoinRequest parsed;
        try {
            parsed = JoinRequest.parseFrom(request.body());
        } catch (InvalidProtocolBufferException _) {
            reply.accept(Response.error(400, "error unmarshalling request"));
            return;
        }
        node.join(parsed, credentials.apply(parsed), new Callback<>() {
            @Override
            public void onSuccess(JoinResponse response) {
                reply.accept(protobuf(response));
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(Response.error(503, error.text()));
            }
        });
    }

    private static Response protobuf(MessageLite message) {
        return new Response(200, Response.PROTOBUF, message.toByteString(), Map.of());
    }
}

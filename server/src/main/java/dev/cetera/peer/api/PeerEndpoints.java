package dev.cetera.peer.api;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.leasepb.LeaseInternalRequest;
import dev.cetera.api.leasepb.LeaseInternalResponse;
import dev.cetera.cluster.Member;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.http.ops.VersionEndpoint;
import dev.cetera.logs.Log;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.Node;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Serves the non-raft endpoints of the peer port, in the formats of etcd 3.3 and with the additions of later releases.
/// Thread-safe.
public final class PeerEndpoints {
    private static final Log LOG = Log.of("etcdserver/api/etcdhttp");
    private static final String PROMOTE_PATH = "/members/promote/";
    private static final String NOT_PRIMARY = "not a primary lessor";
    private static final String CLUSTER_ID = "X-Etcd-Cluster-Id";

    private final Node node;

    private PeerEndpoints(Node node) {
        this.node = node;
    }

    /// Returns the routes of the peer port, except those under `/raft`.
    public static HttpRouter router(Node node) {
        return router(node, () -> "");
    }

    /// Returns the routes for a member that may use TLS. See [VersionEndpoint#forPeers].
    public static HttpRouter router(Node node, Supplier<String> certificateRejection) {
        var endpoints = new PeerEndpoints(node);
        return new HttpRouter(
                node::release,
                Map.of(
                        "/version",
                        VersionEndpoint.forPeers(node, certificateRejection),
                        "/members",
                        endpoints::members,
                        "/members/hashkv",
                        endpoints::hashKv,
                        "/members/progress",
                        endpoints::progress,
                        PROMOTE_PATH,
                        endpoints::promote,
                        "/downgrade/enabled",
                        endpoints::downgradeEnabled,
                        "/leases",
                        endpoints::renew,
                        "/leases/internal",
                        endpoints::timeToLive));
    }

    private String clusterId() {
        return Long.toHexString(node.clusterId());
    }

    // Members

    /// Returns the route that serves a fixed member list, for a member that has yet to start.
    public static Map<String, HttpRouter.Handler> fixedMembers(long clusterId, List<Member> members) {
        return Map.of("/members", (request, reply) -> reply.accept(members(request, clusterId, members)));
    }

    private void members(Request request, Consumer<Response> reply) {
        reply.accept(members(request, node.clusterId(), node.members()));
    }

    private static Response members(Request request, long clusterId, List<Member> members) {
        return request.method().equals("GET")
                ? memberListResponse(members).withHeader(CLUSTER_ID, Long.toHexString(clusterId))
                : Response.methodNotAllowed("GET");
    }

    /// Serves Cetera's own endpoint for the divergence check.
    private void progress(Request request, Consumer<Response> reply) {
        var progress = node.progress();
        reply.accept(
                request.method().equals("GET")
                        ? Response.json("{\"id\":\"" + Long.toHexString(node.memberId()) + "\",\"index\":"
                                + progress.index() + ",\"revision\":" + progress.revision() + ",\"authRevision\":"
                                + progress.authRevision() + "}")
                        : Response.methodNotAllowed("GET"));
    }

    private static Response memberListResponse(List<Member> members) {
        return Response.json(members.stream().map(Member::json).collect(Collectors.joining(",", "[", "]\n")));
    }

    private void promote(Request request, Consumer<Response> reply) {
        if (!request.method().equals("POST")) {
            reply.accept(Response.methodNotAllowed("POST"));
            return;
        }
        Consumer<Response> replyWithClusterId = result -> reply.accept(result.withHeader(CLUSTER_ID, clusterId()));
        var text = request.path().substring(PROMOTE_PATH.length());
        long id;
        try {
            id = parseUnsigned(text);
        } catch (NumberFormatException e) {
            replyWithClusterId.accept(Response.error(404, "member " + text + " not found in cluster"));
            return;
        }
        node.promoteAsLeader(id, request.headers().get("Authorization"), new Callback<>() {
            @Override
            public void onSuccess(List<Member> members) {
                replyWithClusterId.accept(memberListResponse(members));
            }

            @Override
            public void onError(Refusal error) {
                LOG.error("error promoting member " + Long.toHexString(id) + " (" + error.text() + ")");
                replyWithClusterId.accept(
                        switch (error) {
                            case MEMBER_NOT_FOUND -> Response.error(404, "membership: ID not found");
                            case MEMBER_NOT_LEARNER ->
                                Response.error(412, "membership: can only promote a learner member");
                            case LEARNER_NOT_READY, TOO_FEW_STARTED -> Response.error(412, error.text());
                            case USER_EMPTY, INVALID_TOKEN, PERMISSION_DENIED -> Response.error(403, error.text());
                            default -> Response.of(500, Response.JSON, "{\"message\":\"Internal Server Error\"}");
                        });
            }
        });
    }

    /// Parses an unsigned decimal as Go does: digits only, without a sign.
    private static long parseUnsigned(String text) {
        if (text.startsWith("+")) {
            throw new NumberFormatException(text);
        }
        return Long.parseUnsignedLong(text);
    }

    /// Reports whether a downgrade is enabled. A joining etcd uses this to decide which cluster versions it accepts.
    private void downgradeEnabled(Request request, Consumer<Response> reply) {
        if (!request.method().equals("GET")) {
            reply.accept(Response.methodNotAllowed("GET"));
            return;
        }
        node.linearize(new Callback<>() {
            @Override
            public void onSuccess(Long revision) {
                reply.accept(Response.of(200, "text/plain", String.valueOf(node.isDowngrading()))
                        .withHeader(CLUSTER_ID, clusterId()));
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(Response.error(500, "failed linearized read: " + error.text())
                        .withHeader(CLUSTER_ID, clusterId()));
            }
        });
    }

    // Leases

    private void renew(Request request, Consumer<Response> reply) {
        if (!request.method().equals("POST")) {
            reply.accept(leasesNotAllowed());
            return;
        }
        long lease;
        try {
            lease = LeaseKeepAliveRequest.parseFrom(request.body()).getID();
        } catch (InvalidProtocolBufferException e) {
            reply.accept(malformedRequest());
            return;
        }
        var forwarder = ForwarderTerm.parse(request.headers().get(ForwarderTerm.HEADER));
        node.renewAsPrimary(lease, forwarder, new Callback<>() {
            @Override
            public void onSuccess(Long ttlSeconds) {
                if (ttlSeconds == 0) {
                    reply.accept(noSuchLease());
                    return;
                }
                var response = LeaseKeepAliveResponse.newBuilder().setID(lease).setTTL(ttlSeconds);
                reply.accept(
                        new Response(200, Response.PROTOBUF, response.build().toByteString(), Map.of()));
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(
                        switch (error) {
                            case NOT_LEADER -> Response.error(400, NOT_PRIMARY);
                            case TIMED_OUT -> applyTimeout();
                            default -> Response.error(400, error.text());
                        });
            }
        });
    }

    private void timeToLive(Request request, Consumer<Response> reply) {
        if (!request.method().equals("POST")) {
            reply.accept(leasesNotAllowed());
            return;
        }
        LeaseInternalRequest parsed;
        try {
            parsed = LeaseInternalRequest.parseFrom(request.body());
        } catch (InvalidProtocolBufferException e) {
            reply.accept(malformedRequest());
            return;
        }
        var callback = new Callback<LeaseTimeToLiveResponse>() {
            @Override
            public void onSuccess(LeaseTimeToLiveResponse timeToLive) {
                if (timeToLive.getGrantedTTL() == 0) {
                    reply.accept(noSuchLease());
                    return;
                }
                var response = LeaseInternalResponse.newBuilder()
                        .setLeaseTimeToLiveResponse(
                                timeToLive.toBuilder().setHeader(ResponseHeader.getDefaultInstance()));
                reply.accept(
                        new Response(200, Response.PROTOBUF, response.build().toByteString(), Map.of()));
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(Response.error(500, error == Refusal.NOT_LEADER ? NOT_PRIMARY : error.text()));
            }
        };
        onceCaughtUp(reply, () -> node.localTimeToLive(parsed.getLeaseTimeToLiveRequest(), callback));
    }

    private void onceCaughtUp(Consumer<Response> reply, Runnable action) {
        node.awaitApplied(new Callback<>() {
            @Override
            public void onSuccess(Long applied) {
                action.run();
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(applyTimeout());
            }
        });
    }

    private static Response applyTimeout() {
        return Response.error(408, "waiting for node to catch up its applied index has timed out");
    }

    /// Returns a 405 without an `Allow` header, as etcd's lease handler does.
    private static Response leasesNotAllowed() {
        return Response.error(405, "Method Not Allowed");
    }

    private static Response malformedRequest() {
        return Response.error(400, "error unmarshalling request");
    }

    private static Response noSuchLease() {
        return Response.error(404, "lease not found");
    }

    // Key-value hash

    private void hashKv(Request request, Consumer<Response> reply) {
        if (!request.method().equals("GET")) {
            reply.accept(Response.methodNotAllowed("GET"));
            return;
        }
        var requestClusterId = request.headers().get(CLUSTER_ID);
        if (requestClusterId != null && !requestClusterId.equals(clusterId())) {
            reply.accept(Response.error(412, "cluster ID mismatch"));
            return;
        }
        long revision;
        try {
            revision = parseRevision(request.body().toStringUtf8());
        } catch (NumberFormatException e) {
            reply.accept(malformedRequest());
            return;
        }
        node.hashKv(revision, new Callback<>() {
            @Override
            public void onSuccess(HashKVResponse hash) {
                reply.accept(Response.json(json(hash, node.revision())).withHeader(CLUSTER_ID, clusterId()));
            }

            @Override
            public void onError(Refusal error) {
                // This endpoint returns the mvcc error without the prefix that gRPC clients see.
                reply.accept(Response.error(400, error.text().replaceFirst("^etcdserver: mvcc: ", "mvcc: ")));
            }
        });
    }

    /// Parses the revision from `{"revision":N}`, and returns 0 if it is absent.
    ///
    /// @throws NumberFormatException if the body is malformed
    private static long parseRevision(String json) {
        var reader = new JsonReader(new StringReader(json));
        reader.setStrictness(Strictness.STRICT);
        JsonElement parsed;
        try {
            if (json.isBlank()) {
                throw new NumberFormatException("unexpected end of JSON input");
            }
            parsed = JsonParser.parseReader(reader);
            if (reader.peek() != JsonToken.END_DOCUMENT) {
                throw new NumberFormatException("something follows");
            }
        } catch (JsonParseException | IOException e) {
            throw new NumberFormatException(e.getMessage());
        }
        var revision = parsed instanceof JsonObject object ? object.get("revision") : null;
        if (parsed.isJsonNull() || (parsed.isJsonObject() && (revision == null || revision.isJsonNull()))) {
            return 0;
        }
        if (!(revision instanceof JsonPrimitive number) || !number.isNumber()) {
            throw new NumberFormatException("not a number");
        }
        return Long.parseLong(number.getAsString());
    }

    private static String json(HashKVResponse hash, long revision) {
        var out =
                new StringBuilder("{\"header\":{\"revision\":").append(revision).append('}');
        if (hash.getHash() != 0) {
            out.append(",\"hash\":").append(Integer.toUnsignedString(hash.getHash()));
        }
        if (hash.getCompactRevision() != 0) {
            out.append(",\"compact_revision\":").append(hash.getCompactRevision());
        }
        if (hash.getHashRevision() != 0) {
            out.append(",\"hash_revision\":").append(hash.getHashRevision());
        }
        return out.append('}').toString();
    }
}

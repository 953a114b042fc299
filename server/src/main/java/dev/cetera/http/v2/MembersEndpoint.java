package dev.cetera.http.v2;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.golang.GoJson;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Serves `/v2/members` and `/v2/machines`. Changes are made as an anonymous v3 caller, so they fail while v3 auth is
/// enabled, as in etcd. Thread-safe.
final class MembersEndpoint {
    static final String PREFIX = "/v2/members";

    private final Node node;

    MembersEndpoint(Node node) {
        this.node = node.asCaller(new Caller.Anonymous());
    }

    Reply machines() {
        var urls = node.members().stream().flatMap(member -> member.clientUrls().stream());
        return Reply.text(200, urls.sorted().collect(Collectors.joining(", ")));
    }

    CompletableFuture<Reply> serve(V2Call call) {
        var name = call.path().substring(Math.min(call.path().length(), PREFIX.length() + 1));
        return switch (call.method()) {
            case "GET" -> CompletableFuture.completedFuture(get(name));
            case "POST" -> add(peerUrls(call));
            case "PUT" -> update(parseId(name), peerUrls(call));
            default -> remove(parseId(name));
        };
    }

    private Reply get(String name) {
        if (name.isEmpty()) {
            var members = node.members().stream().map(MembersEndpoint::json).collect(Collectors.joining(","));
            return Reply.json(200, "{\"members\":[" + members + "]}\n");
        }
        if (!name.equals("leader")) {
            return Reply.message(404, "Not found");
        }
        var leader = node.v2().membership().member(node.v2().leaderId());
        return leader == null ? Reply.message(503, "During election") : Reply.json(200, json(leader) + "\n");
    }

    private CompletableFuture<Reply> add(List<String> urls) {
        var request = MemberAddRequest.newBuilder().addAllPeerURLs(urls).build();
        return RefusedException.<MemberAddResponse>future(callback -> node.memberAdd(request, callback))
                .thenApply(response -> new Member(response.getMember().getID(), urls, "", List.of(), false))
                .thenApply(member -> Reply.json(201, json(member) + "\n"))
                .exceptionally(failure -> errorReply(failure, 0));
    }

    private CompletableFuture<Reply> update(long id, List<String> urls) {
        var request =
                MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(urls).build();
        return RefusedException.<MemberUpdateResponse>future(callback -> node.memberUpdate(request, callback))
                .handle((_, failure) -> failure == null ? Reply.empty(204) : errorReply(failure, id));
    }

    private CompletableFuture<Reply> remove(long id) {
        var request = MemberRemoveRequest.newBuilder().setID(id).build();
        return RefusedException.<MemberRemoveResponse>future(callback -> node.memberRemove(request, callback))
                .handle((_, failure) -> failure == null ? Reply.empty(204) : errorReply(failure, id));
    }

    private Reply errorReply(Throwable failure, long id) {
        var refusal = RefusedException.refusalOf(failure);
        if (refusal == Refusal.MEMBER_NOT_FOUND) {
            return node.v2().membership().isRemoved(id)
                    ? Reply.message(410, "Member permanently removed: " + MemberId.text(id))
                    : Reply.message(404, "No such member: " + MemberId.text(id));
        }
        if (refusal == Refusal.PEER_URL_EXISTS) {
            return Reply.message(409, "membership: peerURL exists");
        }
        return refusal == Refusal.MEMBER_EXISTS
                ? Reply.message(409, "membership: ID exists")
                : V2Api.errorReply(failure);
    }

    private static long parseId(String text) {
        if (text.isEmpty()) {
            throw new V2Exception(Reply.methodNotAllowed());
        }
        return MemberId.parse(text).orElseThrow(() -> new V2Exception(404, "No such member: " + text));
    }

    private static List<String> peerUrls(V2Call call) {
        var type = call.header("Content-Type");
        int semicolon = type.indexOf(';');
        if (semicolon >= 0) {
            type = type.substring(0, semicolon).strip().toLowerCase(Locale.ROOT);
        }
        if (!type.equals("application/json")) {
            throw new V2Exception(415, "Bad Content-Type " + type + ", accept application/json");
        }
        try {
            var fields = JsonFields.parse(call.body(), "struct { PeerURLs []string \"json:\\\"peerURLs\\\"\" }");
            return PeerUrls.parse(fields.stringsOrEmpty("peerURLs"));
        } catch (IllegalArgumentException | BadClusterException e) {
            throw new V2Exception(400, String.valueOf(e.getMessage()));
        }
    }

    private static String json(Member member) {
        return "{\"id\":\"" + MemberId.text(member.id()) + "\",\"name\":" + GoJson.quote(member.name())
                + ",\"peerURLs\":" + JsonFields.json(member.peerUrls())
                + ",\"clientURLs\":" + JsonFields.json(member.clientUrls()) + "}";
    }
}

package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.StatusResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Translates between the placeholders of a script and the values of one cluster.
///
/// The member ID 2 and the URL `peer:m2` stand for those of member 2, and the value `<N bytes>` for a large value.
/// Confined to its [Deployment].
final class Placeholders {
    /// The only URLs besides the placeholders. No member accepts them, so none is ever dialed.
    static final List<String> INVALID_URLS = List.of("", "no url", "ftp://127.0.0.1:1", "http://127.0.0.1");

    private static final Pattern LARGE_VALUE = Pattern.compile("<(\\d{1,7}) bytes>");

    private final Map<String, String> realUrls = new HashMap<>();
    private final Map<String, String> placeholderUrls = new HashMap<>();
    private final Map<String, Long> numberByPeerUrl = new HashMap<>();
    private final Map<Long, Long> realIds = new HashMap<>();
    private final Map<Long, Long> numbersById = new HashMap<>();

    static String peerUrl(int member) {
        return "peer:m" + member;
    }

    static boolean isInvalid(String url) {
        return INVALID_URLS.contains(url);
    }

    static ByteString largeValue(int length) {
        return ByteString.copyFromUtf8("<" + length + " bytes>");
    }

    static boolean isLarge(PutRequest put) {
        return LARGE_VALUE.matcher(put.getValue().toStringUtf8()).matches();
    }

    void register(int member, String peerUrl, String clientUrl) {
        realUrls.put(peerUrl(member), peerUrl);
        placeholderUrls.put(peerUrl, peerUrl(member));
        placeholderUrls.put(clientUrl, "client:m" + member);
        numberByPeerUrl.put(peerUrl, (long) member);
    }

    /// Replaces the placeholders in a request with this cluster's values.
    Message resolve(Message request) {
        return switch (request) {
            case MemberAddRequest add ->
                add.toBuilder()
                        .clearPeerURLs()
                        .addAllPeerURLs(translate(add.getPeerURLsList(), realUrls))
                        .build();
            case MemberUpdateRequest update ->
                update.toBuilder()
                        .setID(realId(update.getID()))
                        .clearPeerURLs()
                        .addAllPeerURLs(translate(update.getPeerURLsList(), realUrls))
                        .build();
            case MemberRemoveRequest remove ->
                remove.toBuilder().setID(realId(remove.getID())).build();
            case MemberPromoteRequest promote ->
                promote.toBuilder().setID(realId(promote.getID())).build();
            case MoveLeaderRequest move ->
                move.toBuilder().setTargetID(realId(move.getTargetID())).build();
            case AlarmRequest alarm ->
                alarm.toBuilder().setMemberID(realId(alarm.getMemberID())).build();
            case PutRequest put ->
                put.toBuilder().setValue(expand(put.getValue())).build();
            default -> request;
        };
    }

    /// Replaces this cluster's values in a response with placeholders, and records the IDs of the listed members.
    Message toPlaceholders(Message response) {
        for (Member member : Messages.find(response, Member.class)) {
            Long number = member.getPeerURLsCount() == 1 ? numberByPeerUrl.get(member.getPeerURLs(0)) : null;
            if (number != null) {
                realIds.put(number, member.getID());
                numbersById.put(member.getID(), number);
            }
        }
        return Messages.rewrite(response, nested -> switch (nested) {
            case Member member ->
                member.toBuilder()
                        .setID(number(member.getID()))
                        .clearPeerURLs()
                        .addAllPeerURLs(translate(member.getPeerURLsList(), placeholderUrls))
                        .clearClientURLs()
                        .addAllClientURLs(translate(member.getClientURLsList(), placeholderUrls))
                        .build();
            case AlarmMember alarm ->
                alarm.toBuilder().setMemberID(number(alarm.getMemberID())).build();
            case StatusResponse status ->
                status.toBuilder().setLeader(number(status.getLeader())).build();
            case ResponseHeader header ->
                header.toBuilder().setMemberId(number(header.getMemberId())).build();
            default -> nested;
        });
    }

    /// Returns the number of the member with this ID, or `id` itself if it is unknown.
    long number(long id) {
        return numbersById.getOrDefault(id, id);
    }

    private long realId(long number) {
        return realIds.getOrDefault(number, number);
    }

    private static List<String> translate(List<String> urls, Map<String, String> table) {
        return urls.stream().map(url -> table.getOrDefault(url, url)).toList();
    }

    private static ByteString expand(ByteString value) {
        var large = LARGE_VALUE.matcher(value.toStringUtf8());
        return large.matches() ? ByteString.copyFrom(new byte[Integer.parseInt(large.group(1))]) : value;
    }
}

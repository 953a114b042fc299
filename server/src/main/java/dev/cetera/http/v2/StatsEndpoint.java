package dev.cetera.http.v2;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoJson;
import dev.cetera.golang.GoTime;
import dev.cetera.metrics.AppendStats;
import dev.cetera.node.Node;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;

/// Serves `/v2/stats/self`, `/leader` and `/store`. Thread-safe.
final class StatsEndpoint {
    private final Node node;
    private final AppendStats appends;

    StatsEndpoint(Node node, AppendStats appends) {
        this.node = node;
        this.appends = appends;
    }

    Reply storeStats() {
        return Reply.json(
                200,
                node.v2().store().stats().entrySet().stream()
                        .map(count -> "\"" + count.getKey() + "\":" + Long.toUnsignedString(count.getValue()))
                        .collect(Collectors.joining(",", "{", "}")));
    }

    Reply selfStats() {
        var self = node.v2().membership().member(node.memberId());
        long leader = node.v2().leaderId();
        var leaderSince = appends.leaderSince();
        return Reply.json(
                200,
                "{\"name\":" + GoJson.quote(self == null ? "" : self.name())
                        + ",\"id\":\"" + MemberId.text(node.memberId())
                        + "\",\"state\":\"" + (node.isLeader() ? "StateLeader" : "StateFollower")
                        + "\",\"startTime\":\"" + GoTime.format(appends.startTime())
                        + "\",\"leaderInfo\":{\"leader\":\"" + (leader == 0 ? "" : MemberId.text(leader))
                        + "\",\"uptime\":\"" + GoDuration.format(Duration.between(leaderSince, Instant.now()))
                        + "\",\"startTime\":\"" + GoTime.format(leaderSince) + "\"}"
                        + trafficFields("recv", appends.received()) + trafficFields("send", appends.sent()) + "}");
    }

    private static String trafficFields(String direction, AppendStats.Traffic traffic) {
        var prefix = ",\"" + direction;
        var count = prefix + "AppendRequestCnt\":" + traffic.count();
        return traffic.perSecond() == 0
                ? count
                : count + prefix + "PkgRate\":" + formatNumber(traffic.perSecond()) + prefix + "BandwidthRate\":"
                        + formatNumber(traffic.bytesPerSecond());
    }

    Reply leaderStats() {
        if (!node.isLeader()) {
            return Reply.message(403, "not current leader");
        }
        var followers = node.members().stream()
                .map(Member::id)
                .filter(id -> id != node.memberId())
                .map(id -> "\"" + MemberId.text(id) + "\":" + followerJson(appends.follower(id)))
                .sorted()
                .collect(Collectors.joining(","));
        return Reply.json(
                200, "{\"leader\":\"" + MemberId.text(node.memberId()) + "\",\"followers\":{" + followers + "}}");
    }

    private static String followerJson(AppendStats.Follower stats) {
        return "{\"latency\":{\"current\":" + formatNumber(stats.current()) + ",\"average\":"
                + formatNumber(stats.average())
                + ",\"standardDeviation\":" + formatNumber(stats.standardDeviation())
                + ",\"minimum\":" + formatNumber(stats.minimum()) + ",\"maximum\":" + formatNumber(stats.maximum())
                + "},\"counts\":{\"fail\":" + stats.failures() + ",\"success\":" + stats.successes() + "}}";
    }

    private static String formatNumber(double value) {
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }
}

package dev.cetera.ctl.rpc;

import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.Load;
import dev.cetera.api.ceterapb.TopRequest;
import dev.cetera.api.ceterapb.TopResponse;
import dev.cetera.api.ceterapb.UsageGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.console.UsageReport;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Sums the usage that the members of a cluster report. Confined to one call of [#send].
public final class UsageQuery {
    /// The longest wait for one member, so that one that is down does not stall a live view.
    private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(2);

    /// A member reports at least this many stored prefixes if it has them, so a shorter list is complete.
    private static final int REPORTED_PREFIXES = 100;

    private record Result(String url, TopResponse response) {}

    private final Rpc rpc;
    private final Duration timeout;
    private final Map<Long, Result> results = new LinkedHashMap<>();
    private final Map<String, RpcException> failures = new LinkedHashMap<>();

    private UsageQuery(Rpc rpc, Duration timeout) {
        this.rpc = rpc;
        this.timeout = timeout;
    }

    /// Queries the endpoints, and then the other members at their client URLs.
    ///
    /// @return empty if the members that respond are all etcd members
    /// @throws RpcException if no endpoint responds, or the request is denied
    public static Optional<UsageReport> send(Rpc rpc, List<String> endpoints, Duration timeout) {
        var members = rpc.call(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        timeout)
                .getMembersList();
        var query = new UsageQuery(rpc, timeout);
        query.collect(endpoints.stream());
        query.collect(members.stream()
                .filter(member -> !query.results.containsKey(member.getID()))
                .flatMap(member -> member.getClientURLsList().stream()));
        if (!query.results.isEmpty()) {
            return Optional.of(query.report(members));
        }
        var errors = query.failures.values();
        var denial = errors.stream().filter(RpcException::isDenied).findFirst();
        if (denial.isEmpty() && (errors.isEmpty() || errors.stream().anyMatch(RpcException::isUnimplemented))) {
            return Optional.empty();
        }
        throw denial.orElseGet(() -> errors.iterator().next());
    }

    private void collect(Stream<String> urls) {
        var callTimeout = timeout.compareTo(MEMBER_TIMEOUT) < 0 ? timeout : MEMBER_TIMEOUT;
        var calls = new LinkedHashMap<String, CompletableFuture<TopResponse>>();
        urls.filter(url -> !failures.containsKey(url))
                .distinct()
                .forEach(url -> calls.put(
                        url,
                        CompletableFuture.supplyAsync(
                                () -> rpc.callAt(
                                        url, UsageGrpc.getTopMethod(), TopRequest.getDefaultInstance(), callTimeout),
                                Thread::startVirtualThread)));
        calls.forEach((url, call) -> {
            try {
                var response = call.join();
                results.putIfAbsent(response.getMemberID(), new Result(url, response));
            } catch (CompletionException e) { // another cause is a URL that this client cannot use
                if (e.getCause() instanceof RpcException failure) {
                    failures.put(url, failure);
                }
            }
        });
    }

    private UsageReport report(List<Member> members) {
        var responses = results.values().stream().map(Result::response).toList();
        var prefixes = responses.stream()
                .flatMap(response -> response.getPrefixesList().stream()
                        .map(row -> rates("prefix", row.getPrefix(), row.getLoad(), response)));
        var clients = responses.stream()
                .flatMap(response -> response.getClientsList().stream()
                        .map(row -> rates(
                                row.getKind().name().toLowerCase(Locale.ROOT),
                                row.getNameBytes(),
                                row.getLoad(),
                                response)));
        var included = new ArrayList<String>();
        var missing = new ArrayList<String>();
        for (var member : members) {
            var name = member.getName().isEmpty()
                    ? Long.toHexString(member.getID())
                    : GoStrconv.escape(member.getNameBytes());
            if (results.containsKey(member.getID())) {
                included.add(name);
            } else {
                missing.add(name + " (" + missingReason(member) + ")");
            }
        }
        var url = results.values().iterator().next().url;
        var sizes = rpc.callAt(
                url,
                UsageGrpc.getTopMethod(),
                TopRequest.newBuilder().setStored(true).build(),
                timeout);
        var stored = sizes.getStoredList().stream()
                .map(row -> new UsageReport.Stored(GoStrconv.escape(row.getPrefix()), row.getKeys(), row.getBytes()))
                .sorted(Comparator.comparingLong(UsageReport.Stored::bytes).reversed())
                .toList();
        return new UsageReport(
                sum(prefixes),
                sum(clients),
                stored,
                sizes.getStoredRevision(),
                sizes.getStoredRevision() == 0 ? "" : historyNote(url, stored),
                included,
                missing);
    }

    private String historyNote(String url, List<UsageReport.Stored> stored) {
        var status = rpc.callAt(url, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), timeout);
        var share = new HistoryShare(
                stored.stream().mapToLong(UsageReport.Stored::keys).sum(),
                stored.stream().mapToLong(UsageReport.Stored::bytes).sum(),
                status.getDbSizeInUse());
        boolean isFull = status.getErrorsList().stream().anyMatch(error -> error.contains("NOSPACE"));
        if (!share.dominates() || (!isFull && share.bytesInUse() < HistoryShare.NOTABLE_BYTES)) {
            return "";
        }
        var verdict = stored.size() < REPORTED_PREFIXES
                ? "Stored sizes count only live keys, and " + share.describe()
                : "History or smaller prefixes dominate: the " + stored.size() + " largest hold only "
                        + GoHumanize.bytes(share.liveBytes()) + " of the " + GoHumanize.bytes(share.bytesInUse())
                        + " in use";
        return verdict + ".\n" + HistoryShare.ADVICE;
    }

    private String missingReason(Member member) {
        if (member.getIsLearner()) {
            return "a learner";
        }
        boolean isEtcd = member.getClientURLsList().stream()
                .map(failures::get)
                .anyMatch(failure -> failure != null && failure.isUnimplemented());
        return isEtcd ? "does not report usage" : "unreachable";
    }

    private static UsageReport.Load rates(String kind, ByteString name, Load load, TopResponse response) {
        double seconds = (double) response.getWindowMillis() / 1e3;
        return new UsageReport.Load(
                kind,
                GoStrconv.escape(name),
                (double) load.getRequests() / seconds,
                (double) load.getReadBytes() / seconds,
                (double) load.getWrittenBytes() / seconds,
                (double) load.getWatchEvents() / seconds,
                (double) load.getTimeNanos() / 1e9 / seconds);
    }

    private static List<UsageReport.Load> sum(Stream<UsageReport.Load> rows) {
        return rows
                .collect(Collectors.toMap(row -> List.of(row.kind(), row.name()), row -> row, UsageReport.Load::plus))
                .values()
                .stream()
                .sorted(Comparator.comparingDouble(UsageReport.Load::requests).reversed())
                .toList();
    }
}

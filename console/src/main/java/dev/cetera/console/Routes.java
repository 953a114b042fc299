package dev.cetera.console;

import dev.cetera.client.Client;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.KV;
import dev.cetera.client.Lease;
import dev.cetera.client.Maintenance;
import dev.cetera.client.Watch;
import dev.cetera.console.service.Cached;
import dev.cetera.console.service.ChangeFeed;
import dev.cetera.console.service.ClusterMonitor;
import dev.cetera.console.service.Exporter;
import dev.cetera.console.service.Importer;
import dev.cetera.console.service.KeyChanges;
import dev.cetera.console.service.KeyScope;
import dev.cetera.console.service.KeySearch;
import dev.cetera.console.service.KeyTree;
import dev.cetera.console.service.Leases;
import dev.cetera.console.service.MemberCopies;
import dev.cetera.console.service.Members;
import dev.cetera.console.service.MetricsClient;
import dev.cetera.console.service.ReadPermissions;
import dev.cetera.console.service.Revisions;
import dev.cetera.console.service.Sink;
import dev.cetera.console.service.SpaceScanner;
import dev.cetera.console.service.UsersAndRoles;
import dev.cetera.console.service.Values;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The operations under `/api/`, by name. A route's kind determines which guards apply to it. Immutable.
final class Routes {
    private static final Duration SAMPLE_LIFETIME = Duration.ofSeconds(1);
    private static final Duration FINDINGS_LIFETIME = Duration.ofSeconds(10);

    private final Map<String, Route> routes = new HashMap<>();
    private final KV kv;
    private final MemberCopies copies;
    private final ReadPermissions permissions;

    /// The kind of a route, which determines its HTTP method, its concurrency limit and whether it needs
    /// `--allow-writes`.
    enum Kind {
        READ,
        STREAM,
        CHANGE,
        /// A change whose body is a file, and whose parameters are in the query.
        UPLOAD
    }

    /// Sends one message, or any number if the route is a stream or an upload.
    interface Handler {
        void handle(Parameters parameters, Sink sink) throws IOException, InterruptedException;
    }

    /// An API operation.
    record Route(Kind kind, Handler handler) {}

    /// The console's settings, as sent to the page.
    record Settings(List<String> endpoints, @Nullable String user, boolean allowWrites) {}

    /// The cluster status, or null if no member reports it.
    record StatusResult(@Nullable ClusterStatus status) {}

    /// The usage, or null if no member reports it.
    record TopResult(@Nullable UsageReport usage) {}

    Routes(Client client, MetricsClient metrics, ConsoleOptions options) {
        var user = client.config().login().map(ClientConfig.Login::user).orElse(options.certificateUser());
        kv = client.kv().within(options.timeout());
        copies = new MemberCopies(client, options.timeout());
        var auth = client.auth().within(options.timeout());
        var lease = client.lease().within(options.timeout());
        permissions = new ReadPermissions(kv, auth, user);
        var leases = new Leases(lease);
        var usersAndRoles = new UsersAndRoles(auth);
        addRead("settings", _ -> new Settings(client.endpoints(), user, options.allowWrites()));
        addRead("scope", params -> ReadPermissions.summary(scope(params)));
        var offer = new Cached<>(SAMPLE_LIFETIME, () -> copies.offer(permissions.lastScope()));
        addRead("copy", _ -> offer.get());
        addRead("access", params -> usersAndRoles.list(params.text("name")));
        addRead("leases", params -> leases.list(params.text("id"), params.number("offset")));
        addRead("lease", params -> leases.get(params.leaseId()));
        addChange("revoke", params -> leases.revoke(params.leaseId(), params.text("digest")));
        addKeyReads();
        addKeyStreams(client.watch(), () -> !client.connectedEndpoints().isEmpty());
        addKeyChanges(lease);
        addClusterRoutes(client, metrics, options);
    }

    ReadPermissions permissions() {
        return permissions;
    }

    @Nullable
    Route find(String name) {
        return routes.get(name);
    }

    /// Returns the store for a read of the Keys view: a member's copy if the request has the parameter `stale`, whose
    /// value is the copy's revision. Any other read is linearizable, or fails.
    private KV store(Parameters params) {
        return params.has("stale") ? copies.at(params.requiredNumber("stale")) : kv;
    }

    private KeyScope scope(Parameters params) {
        return params.has("stale") ? permissions.lastScope() : permissions.scope();
    }

    private void addKeyReads() {
        addRead(
                "tree",
                params -> new KeyTree(store(params), scope(params))
                        .list(params.key("prefix"), params.key("from"), params.number("revision")));
        addRead("count", params -> new KeyTree(kv).count(params.key("prefix"), 0));

        addRead("revisions", _ -> new Revisions(kv).span());
        addRead("deletion", params -> new Revisions(store(params)).deletion(params.key("key")));

        var values = new Values(kv);
        addRead(
                "value",
                params -> new Values(store(params))
                        .detail(
                                params.key("key"),
                                params.number("revision"),
                                params.format(),
                                params.isTrue("whole"),
                                params.secrets()));
        addRead("head", params -> values.head(params.key("key")));
        addRead("source", params -> values.source(params.key("key"), params.secrets()));
        addRead("history", params -> new Values(store(params)).history(params.key("key"), params.number("revision")));
        addRead(
                "diff",
                params -> new Values(store(params))
                        .diff(params.key("key"), params.requiredNumber("from"), params.number("to"), params.secrets()));
    }

    private void addKeyStreams(Watch watch, BooleanSupplier connected) {
        var scanner = new SpaceScanner(kv);
        addStream("space", (params, sink) -> scanner.scan(permissions.scope(), params.key("prefix"), sink));
        addStream(
                "watch",
                (params, sink) ->
                        new ChangeFeed(kv, watch, connected, params.key("prefix")).stream(permissions.scope(), sink));
        addStream("search", (params, sink) -> {
            var query = new KeySearch.Query(
                    params.key("prefix"),
                    params.key("from"),
                    params.number("revision"),
                    params.key("text"),
                    params.isTrue("values"));
            new KeySearch(store(params), scope(params), query).run(sink);
        });
        addStream(
                "export",
                (params, sink) -> new Exporter(store(params), scope(params))
                        .export(params.key("prefix"), params.number("revision"), params.secrets(), sink));
    }

    private void addKeyChanges(Lease lease) {
        addUpload("import-plan", (params, sink) -> sink.send(new Importer(kv, params.file()).plan(sink)));
        addUpload(
                "import",
                (params, sink) -> new Importer(kv, params.file())
                        .apply(
                                params.requiredNumber("revision"),
                                params.choice("existing", Importer.Existing.class),
                                sink));

        var changes = new KeyChanges(kv, lease);
        addChange(
                "put", params -> changes.put(params.key("key"), params.value(), params.requiredNumber("modRevision")));
        addChange(
                "put-with-ttl",
                params -> changes.createWithTtl(params.key("key"), params.value(), params.requiredNumber("ttl")));
        addChange(
                "restore",
                params -> changes.restore(
                        params.key("key"), params.requiredNumber("revision"), params.requiredNumber("modRevision")));
        addChange("delete", params -> changes.delete(params.key("key"), params.requiredNumber("modRevision")));
        addChange(
                "delete-prefix",
                params -> changes.deletePrefix(params.key("prefix"), params.requiredNumber("revision")));
        addChange("compact", params -> changes.compact(params.requiredNumber("revision")));
    }

    private void addClusterRoutes(Client client, MetricsClient metrics, ConsoleOptions options) {
        // A member that is silent, but does not refuse connections, delays each sample by this timeout.
        var probeTimeout = options.timeout().dividedBy(2);
        var members = new Members(client, probeTimeout);
        var overview =
                new Cached<>(SAMPLE_LIFETIME, new ClusterMonitor(client, members, metrics, probeTimeout)::sample);
        var findings = new Cached<>(FINDINGS_LIFETIME, options.doctor());
        addRead("cluster", _ -> overview.get());
        var status = new Cached<>(SAMPLE_LIFETIME, options.status());
        addRead("status", _ -> new StatusResult(status.get().orElse(null)));
        var usage = new Cached<>(SAMPLE_LIFETIME, options.usage());
        addRead("top", _ -> new TopResult(usage.get().orElse(null)));
        addRead("findings", _ -> findings.get());

        Map<String, Consumer<Parameters>> maintenance = Map.of(
                "move-leader", params -> members.moveLeader(params.memberId()),
                "defragment", params -> members.defragment(params.memberId()),
                "disarm",
                        params ->
                                members.disarm(params.memberId(), params.choice("kind", Maintenance.AlarmKind.class)));
        maintenance.forEach((name, action) -> addChange(name, params -> {
            action.accept(params);
            overview.invalidate();
            findings.invalidate();
            return Map.of();
        }));
    }

    private void addRead(String name, Function<Parameters, Object> operation) {
        routes.put(name, new Route(Kind.READ, (params, sink) -> sink.send(operation.apply(params))));
    }

    private void addStream(String name, Handler handler) {
        routes.put(name, new Route(Kind.STREAM, handler));
    }

    private void addUpload(String name, Handler handler) {
        routes.put(name, new Route(Kind.UPLOAD, handler));
    }

    private void addChange(String name, Function<Parameters, Object> operation) {
        routes.put(name, new Route(Kind.CHANGE, (params, sink) -> sink.send(operation.apply(params))));
    }
}

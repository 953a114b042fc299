package dev.cetera.console;

import dev.cetera.client.Client;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.KV;
import dev.cetera.client.Lease;
import dev.cetera.client.Maintenance;
import dev.cetera.client.Watch;
import dev.cetera.console.service.Accounts;
import dev.cetera.console.service.Cached;
import dev.cetera.console.service.ChangeFeed;
import dev.cetera.console.service.ClusterMonitor;
import dev.cetera.console.service.Exporter;
import dev.cetera.console.service.Importer;
import dev.cetera.console.service.KeyChanges;
import dev.cetera.console.service.KeySearch;
import dev.cetera.console.service.KeyTree;
import dev.cetera.console.service.Leases;
import dev.cetera.console.service.Members;
import dev.cetera.console.service.MetricsClient;
import dev.cetera.console.service.ReadPermissions;
import dev.cetera.console.service.Revisions;
import dev.cetera.console.service.Sink;
import dev.cetera.console.service.SpaceScanner;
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
        var login = client.config().login().map(ClientConfig.Login::user).orElse(null);
        var kv = client.kv().within(options.timeout());
        var auth = client.auth().within(options.timeout());
        var lease = client.lease().within(options.timeout());
        permissions = new ReadPermissions(kv, auth, login == null ? options.certificateUser() : login);
        var leases = new Leases(lease);
        var accounts = new Accounts(auth);
        read("settings", _ -> new Settings(client.endpoints(), login, options.allowWrites()));
        read("scope", _ -> permissions.summary());
        read("access", p -> accounts.list(p.text("name")));
        read("leases", p -> leases.list(p.text("id"), p.number("offset")));
        read("lease", p -> leases.get(p.leaseId()));
        change("revoke", p -> leases.revoke(p.leaseId(), p.text("digest")));
        addKeyReads(kv);
        addKeyStreams(kv, client.watch(), () -> !client.connectedEndpoints().isEmpty());
        addKeyChanges(kv, lease);
        addClusterRoutes(client, metrics, options);
    }

    ReadPermissions permissions() {
        return permissions;
    }

    @Nullable
    Route find(String name) {
        return routes.get(name);
    }

    private void addKeyReads(KV kv) {
        read(
                "tree",
                p -> new KeyTree(kv, permissions.scope()).list(p.key("prefix"), p.key("from"), p.number("revision")));
        read("count", p -> new KeyTree(kv).count(p.key("prefix"), 0));

        var revisions = new Revisions(kv);
        read("revisions", _ -> revisions.span());
        read("deletion", p -> revisions.deletion(p.key("key")));

        var values = new Values(kv);
        read("value", p -> values.detail(p.key("key"), p.number("revision"), p.format(), p.is("whole"), p.secrets()));
        read("head", p -> values.head(p.key("key")));
        read("source", p -> values.source(p.key("key"), p.secrets()));
        read("history", p -> values.history(p.key("key"), p.number("revision")));
        read("diff", p -> values.diff(p.key("key"), p.requiredNumber("from"), p.number("to"), p.secrets()));
    }

    private void addKeyStreams(KV kv, Watch watch, BooleanSupplier connected) {
        var scanner = new SpaceScanner(kv);
        stream("space", (p, sink) -> scanner.scan(permissions.scope(), p.key("prefix"), sink));
        stream(
                "watch",
                (p, sink) -> new ChangeFeed(kv, watch, connected, p.key("prefix")).stream(permissions.scope(), sink));
        stream("search", (p, sink) -> {
            var query = new KeySearch.Query(
                    p.key("prefix"), p.key("from"), p.number("revision"), p.key("text"), p.is("values"));
            new KeySearch(kv, permissions.scope(), query).run(sink);
        });
        stream(
                "export",
                (p, sink) -> new Exporter(kv, permissions.scope())
                        .export(p.key("prefix"), p.number("revision"), p.secrets(), sink));
    }

    private void addKeyChanges(KV kv, Lease lease) {
        upload("import-plan", (p, sink) -> sink.send(new Importer(kv, p.file()).plan(sink)));
        upload(
                "import",
                (p, sink) -> new Importer(kv, p.file())
                        .apply(p.requiredNumber("revision"), p.choice("existing", Importer.Existing.class), sink));

        var changes = new KeyChanges(kv, lease);
        change("put", p -> changes.put(p.key("key"), p.value(), p.requiredNumber("modRevision")));
        change("put-with-ttl", p -> changes.createWithTtl(p.key("key"), p.value(), p.requiredNumber("ttl")));
        change(
                "restore",
                p -> changes.restore(p.key("key"), p.requiredNumber("revision"), p.requiredNumber("modRevision")));
        change("delete", p -> changes.delete(p.key("key"), p.requiredNumber("modRevision")));
        change("delete-prefix", p -> changes.deletePrefix(p.key("prefix"), p.requiredNumber("revision")));
        change("compact", p -> changes.compact(p.requiredNumber("revision")));
    }

    private void addClusterRoutes(Client client, MetricsClient metrics, ConsoleOptions options) {
        // An unreachable member delays each sample by this timeout.
        var probeTimeout = options.timeout().dividedBy(2);
        var members = new Members(client, probeTimeout);
        var overview =
                new Cached<>(SAMPLE_LIFETIME, new ClusterMonitor(client, members, metrics, probeTimeout)::sample);
        var findings = new Cached<>(FINDINGS_LIFETIME, options.doctor());
        read("cluster", _ -> overview.get());
        var status = new Cached<>(SAMPLE_LIFETIME, options.status());
        read("status", _ -> new StatusResult(status.get().orElse(null)));
        var usage = new Cached<>(SAMPLE_LIFETIME, options.usage());
        read("top", _ -> new TopResult(usage.get().orElse(null)));
        read("findings", _ -> findings.get());

        Map<String, Consumer<Parameters>> maintenance = Map.of(
                "move-leader", p -> members.moveLeader(p.memberId()),
                "defragment", p -> members.defragment(p.memberId()),
                "disarm", p -> members.disarm(p.memberId(), p.choice("kind", Maintenance.AlarmKind.class)));
        maintenance.forEach((name, action) -> change(name, p -> {
            action.accept(p);
            overview.invalidate();
            findings.invalidate();
            return Map.of();
        }));
    }

    private void read(String name, Function<Parameters, Object> operation) {
        routes.put(name, new Route(Kind.READ, (p, sink) -> sink.send(operation.apply(p))));
    }

    private void stream(String name, Handler handler) {
        routes.put(name, new Route(Kind.STREAM, handler));
    }

    private void upload(String name, Handler handler) {
        routes.put(name, new Route(Kind.UPLOAD, handler));
    }

    private void change(String name, Function<Parameters, Object> operation) {
        routes.put(name, new Route(Kind.CHANGE, (p, sink) -> sink.send(operation.apply(p))));
    }
}

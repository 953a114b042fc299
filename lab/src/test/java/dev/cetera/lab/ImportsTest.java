package dev.cetera.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Enforces one-way imports between packages. Maven does the same between modules.
class ImportsTest {
    /// Every package of the main sources. A package may import only those that come before it.
    private static final List<String> ORDER = List.of("""
        testkit api text x509 endpoint prometheus golang paths signal version ca crypto raft
        disk bolt raftpb wal snap
        heap scan schema index index.load mvcc watch lease auth entry v2 cluster recovery apply
        client.call client.transport client.raw
        client client.concurrency client.namespace client.leasing client.mirror client.naming
        client.ordering junit spring
        console.value console.service console
        ctl.print ctl.line ctl.rpc ctl.check ctl.snapshot
        ctl.backup.store ctl.backup ctl.backup.archive ctl.backup.record ctl.backup.revert
        ctl.migrate ctl.session ctl.past ctl.transfer ctl.doctor ctl.health ctl.systemd
        ctl.command.auth ctl.command.cluster ctl.command.concurrency ctl.command.kv ctl.command.service
        ctl.command.storage ctl.command.transfer
        ctl.command ctl.v2 ctl
        config logs metrics tls token loop memory
        node node.spi node.certificate node.bootstrap node.join node.snapshot node.failover node.raft node.apply node.lease
        node.release node.integrity node.task node.engine node.autopilot
        node.request node.runtime
        rpc rpc.interceptor rpc.call rpc.service rpc.watch rpc.concurrency
        usage limits audit tracing
        net http http.ops http.json http.v2 http2 listener discovery
        peer.codec peer.client peer.api peer.rafthttp
        proxy.tcp proxy.grpc.call proxy.grpc.watch proxy.grpc proxy.v2
        embed training launcher
        lab.history lab.model lab.check lab.workload lab.proxy lab.cluster
        lab.sim.event lab.sim.reference lab.sim.rpc lab.sim.host lab.sim.network lab.sim.client lab.sim.invariant
        lab.sim lab.sim.autopilot lab.sim.readiness lab.sim.wipe lab.sim.runner
        lab.fuzz lab.stats lab.clientbench lab.load lab.recipes
        lab.kubernetes lab.campaign lab.compare lab.failover lab.micro lab.differential lab
        """.strip().split("\\s+", -1));

    /// Imports that the order would allow, but that would join parts which are meant to be independent: a pattern
    /// of importing packages, and a pattern of the packages that they must not import.
    private static final Map<String, String> FORBIDDEN = Map.of(
            // The file formats do not know each other.
            "wal|snap", "bolt|wal",
            "raftpb", "disk|bolt",
            // Only apply coordinates the parts of the state machine, and watchers are outside of it.
            "lease|auth|entry|v2|cluster", "schema|index|index\\.load|mvcc|watch|lease|disk|bolt",
            "apply|node(\\..*)?", "watch",
            // Front ends use the contracts of a node and never its implementation, so that a fake can test them.
            "(rpc|net|http|http2|listener)(\\..*)?", "node\\..*|raft|wal|snap|bolt|disk",
            "peer\\..*", "node\\.(?!spi).*|apply|wal|snap|bolt|disk",
            // These are clients of the member's own services.
            "http\\.json|rpc\\.concurrency|training", "node.*|rpc\\..*",
            // Proxies have no member.
            "proxy\\..*", "embed|node.*|apply|mvcc|watch|v2|raft|wal|snap|bolt",
            // Leaves of the server.
            "config|logs", "(?!text|endpoint|golang|version).*",
            "loop|memory|tls|metrics", "(?!text|x509|ca|endpoint|golang|version|disk|heap|config|logs).*");

    private static final Pattern REFERENCE = Pattern.compile("\\bdev\\.cetera\\.((?:[a-z0-9]+\\.)+)[A-Z]");

    /// The packages that each package refers to, outside of comments and string literals.
    private static final Map<String, Set<String>> IMPORTS = new TreeMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        try (var modules = Files.newDirectoryStream(Path.of(".."), Files::isDirectory)) {
            for (var module : modules) {
                var sources = module.resolve("src/main/java/dev/cetera");
                if (Files.isDirectory(sources)) {
                    try (var files = Files.walk(sources)) {
                        for (var file : files.filter(Files::isRegularFile).toList()) {
                            read(sources.relativize(file.getParent()).toString().replace('/', '.'), file);
                        }
                    }
                }
            }
        }
    }

    private static void read(String name, Path file) throws IOException {
        var imports = IMPORTS.computeIfAbsent(name, _ -> new TreeSet<>());
        var code = Files.readString(file).replaceAll("(?m)^\\s*//.*$|\"dev\\.cetera[^\"]*\"", "");
        for (var matcher = REFERENCE.matcher(code); matcher.find(); ) {
            var imported = matcher.group(1).replaceAll("\\.$", "").replaceAll("^api\\..*", "api");
            if (!imported.equals(name)) {
                imports.add(imported);
            }
        }
    }

    @Test
    void everyPackageIsListedInTheImportOrder() {
        assertThat(IMPORTS.keySet()).containsExactlyInAnyOrderElementsOf(ORDER);
    }

    @Test
    void packagesImportOnlyEarlierPackages() {
        IMPORTS.forEach((name, imports) -> assertThat(imports)
                .as("imports of %s", name)
                .allMatch(imported -> ORDER.indexOf(imported) < ORDER.indexOf(name), "comes earlier"));
    }

    @Test
    void independentPartsDoNotImportEachOther() {
        FORBIDDEN.forEach((importers, forbidden) -> {
            var matching = IMPORTS.keySet().stream()
                    .filter(name -> name.matches(importers))
                    .toList();
            assertThat(matching).as(importers).isNotEmpty();
            for (var name : matching) {
                assertThat(IMPORTS.get(name))
                        .as("imports of %s", name)
                        .noneMatch(imported -> imported.matches(forbidden));
            }
        });
    }

    @Test
    void onlyTheClientUsesItsTransport() {
        assertThat(IMPORTS.keySet())
                .filteredOn(name -> IMPORTS.getOrDefault(name, Set.of()).contains("client.transport"))
                .isNotEmpty()
                .allMatch(name -> name.matches("client(\\..*)?"));
    }
}

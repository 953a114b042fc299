package dev.cetera.lab.kubernetes;

import com.google.gson.JsonElement;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Three members with mutual TLS from a cluster CA file, whose peer links pass a [Network]. Confined to the campaign's
/// thread.
final class Store implements AutoCloseable {
    private static final Pattern HEALTHY_VOTER =
            Pattern.compile("\"role\":\"(leader|follower)\",\"health\":\"healthy\"");

    private final Tools tools;
    private final Network network;
    private final Cluster cluster;
    private final Path caFile;
    private final Path certificates;
    private final Map<Member, String> peerUrls = new HashMap<>();
    private final Map<Member, String> ids = new HashMap<>();

    Store(Tools tools, Network network) throws IOException {
        this.tools = tools;
        this.network = network;
        cluster = Cluster.of(tools.directory(), 3);
        caFile = tools.directory().resolve("cluster.pem");
        certificates = tools.directory().resolve("certificates");
        for (var member : cluster.members()) {
            var proxy = network.startPeerProxy(member.name(), LoopbackPorts.reserve(), member.peerPort());
            peerUrls.put(member, url(proxy.listenPort()));
        }
    }

    Cluster cluster() {
        return cluster;
    }

    /// Starts all members as etcd, without keys and at about `revision`.
    void startAsEtcd(long revision) throws IOException, InterruptedException {
        tools.run(tools.installed("ceteractl"), "ca", "init", caFile.toString());
        issue("client");
        issue("etcd", "--peer", "--san=127.0.0.1");
        var etcd = Program.etcd("3.7");
        var snapshot = tools.directory().resolve("empty.db").toString();
        try (var source = Member.create(tools.directory(), "empty").start(etcd)) {
            tools.run(Tools.etcdctl(), "--endpoints=" + source.endpoint(), "snapshot", "save", snapshot);
        }
        for (var member : cluster.members()) {
            tools.run(
                    Tools.reference("etcdctl-3.7", "etcdutl").withFlags("snapshot", "restore", snapshot),
                    "--name=" + member.name(),
                    "--data-dir=" + member.dataDir(),
                    "--initial-cluster=" + initialCluster(),
                    "--initial-advertise-peer-urls=" + peerUrls.get(member),
                    "--bump-revision=" + revision,
                    "--mark-compacted");
            launch(
                    member,
                    etcd.withFlags(
                            "--client-cert-auth",
                            "--trusted-ca-file=" + certificates.resolve("ca.crt"),
                            "--cert-file=" + certificates.resolve("etcd.crt"),
                            "--key-file=" + certificates.resolve("etcd.key"),
                            "--peer-client-cert-auth",
                            "--peer-trusted-ca-file=" + certificates.resolve("peer-ca.crt"),
                            "--peer-cert-file=" + certificates.resolve("etcd-peer.crt"),
                            "--peer-key-file=" + certificates.resolve("etcd-peer.key")));
        }
        awaitServing();
    }

    void launchAsCetera(Member member) throws IOException {
        launch(member, tools.installed("cetera").withFlags("--autopilot", "--cluster-ca=" + caFile));
    }

    /// These URLs override the member's own, which have no TLS. The last flags are those that kubeadm sets.
    private void launch(Member member, Program program) throws IOException {
        member.launch(
                program,
                "--listen-client-urls=" + endpoint(member),
                "--advertise-client-urls=" + endpoint(member),
                "--listen-peer-urls=" + url(member.peerPort()),
                "--initial-advertise-peer-urls=" + peerUrls.get(member),
                "--initial-cluster=" + initialCluster(),
                "--snapshot-count=10000",
                "--feature-gates=InitialCorruptCheck=true",
                "--watch-progress-notify-interval=5s");
        network.registerProcess(member.pid(), member.name());
    }

    private String initialCluster() {
        return cluster.members().stream()
                .map(member -> member.name() + "=" + peerUrls.get(member))
                .collect(Collectors.joining(","));
    }

    private static String url(int port) {
        return "https://127.0.0.1:" + port;
    }

    private static String endpoint(Member member) {
        return url(member.advertisedClientPort());
    }

    String endpoints() {
        return cluster.members().stream().map(Store::endpoint).collect(Collectors.joining(","));
    }

    ClusterTls clientTls() {
        return new ClusterTls(
                certificates.resolve("ca.crt"), certificates.resolve("client.crt"), certificates.resolve("client.key"));
    }

    Program ceteractl() {
        return tools.installed("ceteractl").withFlags("--endpoints=" + endpoints(), "--cluster-ca=" + caFile);
    }

    Program etcdctl(Member member) {
        var tls = clientTls();
        return Tools.etcdctl()
                .withFlags(
                        "--endpoints=" + endpoint(member),
                        "--cacert=" + tls.caFile(),
                        "--cert=" + tls.certificate(),
                        "--key=" + tls.key());
    }

    private void issue(String name, String... flags) throws IOException, InterruptedException {
        tools.run(
                tools.installed("ceteractl")
                        .withFlags("ca", "issue", caFile.toString(), name, "--force", "--output-dir=" + certificates),
                flags);
    }

    /// Creates new CAs, and replaces the files of [#clientTls].
    void beginCaRotation() throws IOException, InterruptedException {
        tools.run(ceteractl(), "ca", "rotate", caFile.toString());
        issue("client");
    }

    void dropOldCas() throws IOException, InterruptedException {
        tools.run(ceteractl(), "ca", "rotate", caFile.toString(), "--drop");
    }

    long revision() throws IOException, InterruptedException {
        return Tools.field(tools.json(etcdctl(cluster.member(0)), "get", "none"), "header.revision")
                .getAsLong();
    }

    void moveLeader(Member target) {
        cluster.eventually(target.name() + " leads", () -> {
            var id = status(target, "header.member_id");
            for (var member : cluster.membersExcept(target)) {
                if (status(member, "leader").equals(status(member, "header.member_id"))) {
                    tools.run(etcdctl(member), "move-leader", Long.toHexString(Long.parseUnsignedLong(id)));
                }
            }
            return status(target, "leader").equals(id);
        });
    }

    private String status(Member member, String field) throws IOException, InterruptedException {
        return Tools.field(tools.json(etcdctl(member), "endpoint", "status"), "0.Status." + field)
                .getAsString();
    }

    /// Waits until each member serves linearizable reads, and has no alarm.
    void awaitServing() {
        for (var member : cluster.members()) {
            cluster.eventually(member.name() + " is healthy", () -> {
                tools.run(etcdctl(member), "endpoint", "health");
                return true;
            });
        }
    }

    void awaitHealthyVoters() {
        awaitServing();
        cluster.eventually(
                "three healthy voters",
                () -> HEALTHY_VOTER
                                .matcher(tools.json(ceteractl(), "cluster", "status")
                                        .toString())
                                .results()
                                .count()
                        == 3);
    }

    void expectNewId(Member member) {
        ids.remove(member);
    }

    /// Checks that autopilot has replaced no member since the last call, which would hide damage or a divergence.
    void checkIds() throws IOException, InterruptedException {
        for (var member : cluster.members()) {
            var id = status(member, "header.member_id");
            if (!ids.computeIfAbsent(member, _ -> id).equals(id)) {
                throw new AssertionError(member.name() + " was replaced, although it had its data");
            }
        }
    }

    /// Compares the members' hashes. Those with different compaction revisions cannot be compared, and are read again.
    void checkHashes() {
        var hashes = new ArrayList<JsonElement>();
        cluster.eventually("the members hash the same revisions", () -> {
            hashes.clear();
            var compactions = new ArrayList<JsonElement>();
            long revision = revision();
            for (var member : cluster.members()) {
                var response = tools.json(etcdctl(member), "endpoint", "hashkv", "--rev=" + revision);
                hashes.add(Tools.field(response, "0.HashKV.hash"));
                compactions.add(Tools.field(response, "0.HashKV.compact_revision"));
            }
            return compactions.stream().distinct().count() == 1;
        });
        if (hashes.stream().distinct().count() != 1) {
            throw new AssertionError("the members' hashes differ: " + hashes);
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}

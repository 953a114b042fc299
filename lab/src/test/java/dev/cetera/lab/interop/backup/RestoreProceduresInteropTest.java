package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// The restore procedures of installers, with `ceteractl` and with etcdutl. No check of a start may refuse them.
///
/// Each test has the installer's order of steps, and those of its settings that concern a bootstrap or a restore.
@Tag("release")
@ParameterizedClass
@ValueSource(strings = {"ceteractl", "etcdutl"})
class RestoreProceduresInteropTest {
    private static final Program CETERA = Program.underTest().withDefaultRelease();
    private static final String CORRUPT_CHECK = "--feature-gates=InitialCorruptCheck=true";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final String tool;

    RestoreProceduresInteropTest(String tool) {
        this.tool = tool;
    }

    /// How an installer starts a member, given those that the cluster has with it.
    private interface Launcher {
        void launch(Member member, List<Member> members) throws IOException;
    }

    /// Kubernetes' guide gives only a new directory, to which the manifest then points.
    @Test
    void kubeadmWithOneNode() throws Exception {
        var cluster = unstartedCluster(1);
        var member = cluster.member(0);
        grow(cluster, RestoreProceduresInteropTest::launchAsKubeadm);
        saveAndSpoil(cluster);

        var restored = scope.directory().resolve("restored");
        runTool("--data-dir " + restored + " snapshot restore " + backup());
        member.terminate();
        replaceDataDir(member, restored);
        launchAsKubeadm(member, cluster.members());
        assertRestored(cluster);
    }

    /// The manifests stay, so only the last node's `--initial-cluster` is that of the restore.
    @Test
    void kubeadmWithThreeNodes() throws Exception {
        var cluster = unstartedCluster(3);
        grow(cluster, RestoreProceduresInteropTest::launchAsKubeadm);
        saveAndSpoil(cluster);

        stop(cluster);
        for (int i = 0; i < 3; i++) {
            var member = cluster.member(i);
            Directories.delete(member.dataDir());
            restore(member, cluster.members(), member.dataDir(), "");
            launchAsKubeadm(member, cluster.members().subList(0, i + 1));
        }
        assertRestored(cluster);
    }

    /// k3s restarts a member without initial options.
    @Test
    void k3s() throws Exception {
        resetAsK3s(false);
    }

    /// RKE2 has the steps of k3s, but restarts a member with the initial options of its last start.
    @Test
    void rke2() throws Exception {
        resetAsK3s(true);
    }

    /// The first server is restored alone, and starts once with `force-new-cluster`, under a new name.
    private void resetAsK3s(boolean keepsInitialOptions) throws Exception {
        var cluster = unstartedCluster(3);
        var first = cluster.member(0);
        Launcher launcher = (member, members) ->
                launchAsK3s(member, member.name(), initialOptions(member, initialCluster(members), members.size()));
        grow(cluster, launcher);
        saveAndSpoil(cluster);

        stop(cluster);
        Files.move(first.dataDir(), scope.directory().resolve("old"));
        var walDir = first.dataDir().resolve("member/wal");
        restore(first, List.of(first), first.dataDir(), " --initial-cluster-token= --wal-dir=" + walDir);
        var options = initialOptions(first, "renamed=" + first.peerUrl(), 1);
        launchAsK3s(first, "renamed", options + "force-new-cluster: true\n");
        first.awaitHealthy(Cluster.WAIT_TIMEOUT);
        // The reset ends only when the member is listed under its new name and its URL.
        assertThat(Ceteractl.forMember(first).runOk("member list").lines())
                .singleElement()
                .asString()
                .contains("renamed, " + first.peerUrl());
        first.terminate();

        launchAsK3s(first, "renamed", keepsInitialOptions ? options : "");
        first.awaitHealthy(Cluster.WAIT_TIMEOUT);
        joinOthers(cluster, (member, members) -> {
            var list = initialCluster(members).replace(first.name() + "=", "renamed=");
            launchAsK3s(member, member.name(), initialOptions(member, list, members.size()));
        });
        assertRestored(cluster);
    }

    /// The restore pod restores one host with a new token and an explicit bump. The operator then replaces that
    /// pod, and adds the other hosts.
    @Test
    void openShift() throws Exception {
        var cluster = unstartedCluster(3);
        var first = cluster.member(0);
        launchAll(cluster, CETERA);
        saveAndSpoil(cluster);

        stop(cluster);
        Files.move(first.dataDir().resolve("member"), scope.directory().resolve("old"));
        var restored = first.dataDir().resolve("restore-1");
        restore(
                first,
                List.of(first),
                restored,
                " --initial-cluster-token=openshift-etcd-1 --mark-compacted --bump-revision=1000000000");
        Files.move(restored.resolve("member"), first.dataDir().resolve("member"));
        Files.delete(restored);
        var cetera = CETERA.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_STATE", "existing"));
        first.start(cetera, "--initial-cluster=" + initialCluster(List.of(first)));
        first.terminate();

        first.start(cetera, CORRUPT_CHECK);
        joinOthers(
                cluster,
                (member, members) ->
                        member.launch(cetera, CORRUPT_CHECK, "--initial-cluster=" + initialCluster(members)));
        assertRestored(cluster);
    }

    /// Ansible runs each step on all hosts before the next. The restore has the token of the installation.
    @Test
    void kubeasz() throws Exception {
        var cluster = unstartedCluster(3);
        var token = "--initial-cluster-token=etcd-cluster-0";
        var cetera = CETERA.withFlags(token, "--initial-cluster-state=new", "--wal-dir=");
        launchAll(cluster, cetera);
        saveAndSpoil(cluster);

        stop(cluster);
        for (var member : cluster.members()) {
            Directories.delete(member.dataDir().resolve("member"));
            var restored = scope.directory().resolve("restored-" + member.name());
            restore(member, cluster.members(), restored, " " + token);
            copy(restored.resolve("member"), member.dataDir().resolve("member"));
        }
        launchAll(cluster, cetera);
        assertRestored(cluster);
    }

    /// `disasterRecovery` and `startFromSnapshot` have the same steps: each pod restores with the token of the
    /// installation, and starts. The first pod starts its member twice, to configure authentication.
    @Test
    void bitnami() throws Exception {
        var cluster = unstartedCluster(3);
        var cetera = CETERA.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_TOKEN", "etcd-cluster-k8s"));
        var members = "--initial-cluster=" + initialCluster(cluster.members());
        launchAll(cluster, cetera);
        saveAndSpoil(cluster);

        for (var member : cluster.members()) {
            member.kill();
        }
        for (var member : cluster.members()) {
            Directories.delete(member.dataDir());
            restore(member, cluster.members(), member.dataDir(), " --initial-cluster-token=etcd-cluster-k8s");
            member.launch(cetera, members);
        }
        var first = cluster.member(0);
        first.awaitHealthy(Cluster.WAIT_TIMEOUT);
        first.terminate();
        first.launch(cetera, members);
        assertRestored(cluster);
    }

    private static void launchAsKubeadm(Member member, List<Member> members) throws IOException {
        var cetera = members.size() == 1 ? CETERA : CETERA.withFlags("--initial-cluster-state=existing");
        member.launch(cetera, CORRUPT_CHECK, "--initial-cluster=" + initialCluster(members));
    }

    /// The file is in the data directory, and replaces all flags.
    private static void launchAsK3s(Member member, String name, String options) throws IOException {
        var file = Files.createDirectories(member.dataDir()).resolve("config");
        Files.writeString(file, options + """
                name: %1$s
                data-dir: %2$s
                listen-client-urls: %3$s
                advertise-client-urls: %3$s
                listen-peer-urls: %4$s
                experimental-initial-corrupt-check: true
                """.formatted(name, member.dataDir(), member.endpoint(), member.peerUrl()));
        member.launch(CETERA, "--config-file=" + file);
    }

    private static String initialOptions(Member member, String initialCluster, int size) {
        return """
                initial-advertise-peer-urls: %s
                initial-cluster: %s
                initial-cluster-state: %s
                """.formatted(member.peerUrl(), initialCluster, size == 1 ? "new" : "existing");
    }

    private static String initialCluster(List<Member> members) {
        return members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    private Cluster unstartedCluster(int size) throws IOException {
        var cluster = scope.closing(Cluster.of(scope.directory(), size));
        cluster.members().forEach(Member::omitInitialCluster);
        return cluster;
    }

    private static void launchAll(Cluster cluster, Program program) throws IOException {
        for (var member : cluster.members()) {
            member.launch(program, "--initial-cluster=" + initialCluster(cluster.members()));
        }
    }

    /// Bootstraps the first member alone, and adds the others.
    private static void grow(Cluster cluster, Launcher launcher) throws IOException {
        var first = cluster.member(0);
        launcher.launch(first, List.of(first));
        first.awaitHealthy(Cluster.WAIT_TIMEOUT);
        joinOthers(cluster, launcher);
    }

    /// Empties each member but the first, adds it as a learner, and promotes it.
    private static void joinOthers(Cluster cluster, Launcher launcher) throws IOException {
        var first = cluster.member(0);
        for (int i = 1; i < cluster.members().size(); i++) {
            var member = cluster.member(i);
            Directories.delete(member.dataDir());
            var add = "member add " + member.name() + " --learner --peer-urls=" + member.peerUrl();
            // The request is rejected while any member has been connected for less than five seconds.
            cluster.eventually(
                    member.name() + " is added",
                    () -> cluster.idOf(member, first) != 0
                            || Ceteractl.forMember(first).run(add).code() == 0);
            cluster.awaitListed(member);
            launcher.launch(member, cluster.members().subList(0, i + 1));
            cluster.promote(member, first);
        }
    }

    private static void stop(Cluster cluster) throws InterruptedException {
        for (var member : cluster.members()) {
            member.terminate();
        }
    }

    private static void replaceDataDir(Member member, Path directory) throws IOException {
        Directories.delete(member.dataDir());
        Files.move(directory, member.dataDir());
    }

    private static void copy(Path source, Path target) throws IOException {
        try (var files = Files.walk(source)) {
            for (var file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        }
    }

    private Path backup() {
        return scope.directory().resolve("backup.db");
    }

    /// Saves a snapshot in which `state` is `good`. Every member then has another value, and a further key.
    private void saveAndSpoil(Cluster cluster) {
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        var ctl = Ceteractl.forMember(cluster.member(0));
        ctl.runOk("put state good");
        ctl.runOk("snapshot save " + backup());
        ctl.runOk("put state bad");
        ctl.runOk("put stray bad");
        cluster.awaitConvergence();
    }

    private void restore(Member member, List<Member> members, Path dataDir, String flags) throws Exception {
        runTool("snapshot restore %s --data-dir=%s --name=%s --initial-advertise-peer-urls=%s --initial-cluster=%s%s"
                .formatted(backup(), dataDir, member.name(), member.peerUrl(), initialCluster(members), flags));
    }

    private void runTool(String arguments) throws Exception {
        RestoreTool.run(tool, scope.directory(), arguments);
    }

    /// Every member has just the snapshot's keys. A new write reaches them all, so they are one cluster.
    private static void assertRestored(Cluster cluster) {
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        cluster.leader();
        Ceteractl.forMember(cluster.member(0)).runOk("put since restore");
        for (var member : cluster.members()) {
            assertThat(Ceteractl.forMember(member).runOk("get s --prefix").lines())
                    .as(member.name())
                    .containsExactly("since", "restore", "state", "good");
        }
    }
}

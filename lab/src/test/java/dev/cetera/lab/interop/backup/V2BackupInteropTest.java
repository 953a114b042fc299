package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.TestScope;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Backs up v2 data with `backupCommand` and restores it with `--force-new-cluster`, as the upgrade guide of 3.3
/// prescribes.
@Tag("release")
class V2BackupInteropTest {
    private static final Map<String, String> V2_ENVIRONMENT = Map.of("ETCDCTL_API", "2");
    private static final String LIST_ALL = "-o json ls -r --sort /";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Program program(String name) {
        return name.equals("cetera") ? Program.underTest() : Program.etcd("3.3");
    }

    private String ctl(Member member, String arguments) {
        var result = new CommandLines(member.endpoint(), scope.directory())
                .ceteractl(V2_ENVIRONMENT, Line.of("--timeout=1m --total-timeout=1m " + arguments));
        assertThat(result.code()).as("%s: %s", arguments, result).isZero();
        return result.out();
    }

    private static String backupCommand(Member source, Member restored) {
        return "backup --data-dir " + source.dataDir() + " --backup-dir " + restored.dataDir();
    }

    @ParameterizedTest(name = "{0} to {1}, snapshot count {2}, with v3: {3}")
    @CsvSource({
        "cetera, cetera, 100000, false",
        "cetera, etcd, 4, false",
        "etcd, cetera, 4, true",
        "cetera, etcd, 100000, true"
    })
    @Tag("release")
    void v2BackupPreservesKeysAndIndexes(String sourceProgram, String targetProgram, int snapshotCount, boolean withV3)
            throws Exception {
        try (var source = Member.create(scope.directory(), "source");
                var restored = Member.create(scope.directory(), "restored")) {
            source.start(program(sourceProgram), "--snapshot-count=" + snapshotCount);
            ctl(source, "mkdir /empty");
            ctl(
                    source,
                    "rm " + ctl(source, "-o extended mk --in-order /queue done").split("\\s", -1)[1]);
            ctl(source, "mk --in-order /queue waiting");
            var index = ctl(source, "-o extended set /swapped old").split("\\s", -1)[5];
            ctl(source, "set /swapped new --swap-with-index " + index);
            try (var client = Client.connect(source.endpoint())) {
                client.kv().put("v3", "value");
            }
            ctl(source, "set /last acknowledged");
            var expected = ctl(source, LIST_ALL);
            if (withV3) {
                source.kill();
            }
            ctl(source, backupCommand(source, restored) + (withV3 ? " --with-v3" : ""));
            if (!withV3) {
                source.kill();
            }

            restored.start(program(targetProgram), "--force-new-cluster");
            assertThat(ctl(restored, LIST_ALL)).isEqualTo(expected);
            try (var client = Client.connect(restored.endpoint())) {
                assertThat(client.kv().get("v3").count()).isEqualTo(withV3 ? 1 : 0);
                assertThat(client.kv().put("more", "value").header().revision()).isEqualTo(withV3 ? 3 : 2);
            }
            assertWritableSingleMember(restored, program(targetProgram));
        }
    }

    @Test
    void ceteraRestoresABackupOfEtcdctl() throws Exception {
        try (var source = Member.create(scope.directory(), "source").start(program("etcd"));
                var restored = Member.create(scope.directory(), "restored")) {
            ctl(source, "set /key value");
            var etcdctl = List.of(ReferencePrograms.path("etcd-3.3", "etcdctl").toString());
            assertThat(new CommandLines(source.endpoint(), scope.directory())
                            .runProcess(etcdctl, V2_ENVIRONMENT, Line.of(backupCommand(source, restored))))
                    .extracting(Result::code)
                    .isEqualTo(0);
            source.kill();

            restored.start(program("cetera"), "--force-new-cluster");
            assertThat(ctl(restored, "get /key")).isEqualTo("value\n");
            assertWritableSingleMember(restored, program("cetera"));
        }
    }

    @ParameterizedTest(name = "killed first: {0}")
    @CsvSource({"false", "true"})
    void etcdctlBackupOfACeteraDirHasTheLastAcknowledgedWrite(boolean killFirst) throws Exception {
        try (var source = Member.create(scope.directory(), "source").start(program("cetera"));
                var restored = Member.create(scope.directory(), "restored")) {
            var etcdctl = List.of(ReferencePrograms.path("etcd-3.3", "etcdctl").toString());
            var cli = new CommandLines(source.endpoint(), scope.directory());
            assertThat(cli.runProcess(
                                    etcdctl,
                                    V2_ENVIRONMENT,
                                    Line.of("--timeout=1m --total-timeout=1m set /last acknowledged"))
                            .code())
                    .isZero();
            if (killFirst) {
                source.kill();
            }
            assertThat(cli.runProcess(etcdctl, V2_ENVIRONMENT, Line.of(backupCommand(source, restored)))
                            .code())
                    .isZero();
            restored.start(program("etcd"), "--force-new-cluster");
            assertThat(ctl(restored, "get /last")).isEqualTo("acknowledged\n");
        }
    }

    /// The remaining steps of a restore: set the peer URL, and restart without the flag.
    private void assertWritableSingleMember(Member restored, Program program) throws Exception {
        var id = ctl(restored, "member list").replaceFirst("(?s):.*", "");
        ctl(restored, "member update " + id + " " + restored.peerUrl());
        ctl(restored, "set /after restore");
        restored.kill();
        restored.start(program);
        assertThat(ctl(restored, "get -q /after")).isEqualTo("restore\n");
        assertThat(ctl(restored, "member list"))
                .isEqualTo(id + ": name=restored peerURLs=" + restored.peerUrl() + " clientURLs=" + restored.endpoint()
                        + " isLeader=true\n");
        restored.kill();
    }
}

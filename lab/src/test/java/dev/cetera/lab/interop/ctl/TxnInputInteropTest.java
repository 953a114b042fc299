package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.TestScope;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Gives generated transactions to etcdctl and to ceteractl, each under a prefix of its own, and compares the keys
/// after each. ceteractl may refuse only an input of which etcdctl ignores a part: the proof is that the input without
/// that part makes the same writes.
@Tag("interop")
class TxnInputInteropTest {
    private static final int TRANSACTIONS = 60;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Line txn(String input, String prefix) {
        return new Line("txn --dial-timeout=30s", input.replace(TxnGenerator.PREFIX, prefix));
    }

    private static List<String> contents(Client client, String prefix) {
        return client.kv().get(KeyRange.prefix(prefix)).kvs().stream()
                .map(kv -> kv.key().without(prefix.length()) + " version " + kv.version() + " "
                        + HexFormat.of().formatHex(kv.value().bytes()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"etcd-3.3, false, 33", "etcdctl-3.7, true, 37"})
    void whatEtcdctlReadsCompletelyGivesTheSameWrites(String release, boolean singleQuotes, long seed)
            throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "a"));
        member.start(Program.etcd("3.7"), "--unsafe-no-fsync");
        var client = scope.closing(Client.connect(member.endpoint()));
        var cli = new CommandLines(member.endpoint(), scope.directory());
        var etcdctl = List.of(ReferencePrograms.path(release, "etcdctl").toString());
        var generator = new TxnGenerator(seed, singleQuotes);
        int refusals = 0;
        for (int i = 0; i < TRANSACTIONS; i++) {
            var input = generator.next();
            if (!input.typed().equals(input.read())) {
                var before = contents(client, "ours/");
                assertThat(cli.ceteractl(txn(input.typed(), "ours/")).err())
                        .as("%s", input)
                        .startsWith("Error: line ");
                assertThat(contents(client, "ours/")).as("%s", input).isEqualTo(before);
                refusals++;
            }
            var theirs = cli.runProcess(etcdctl, Map.of("ETCDCTL_API", "3"), txn(input.typed(), "theirs/"));
            var ours = cli.ceteractl(txn(input.read(), "ours/"));
            assertThat(List.of(theirs, ours)).as("%s", input).allMatch(result -> result.code() == 0);
            assertThat(contents(client, "ours/")).as("%s", input).isEqualTo(contents(client, "theirs/"));
        }
        assertThat(refusals).isBetween(5, TRANSACTIONS / 2);
    }
}

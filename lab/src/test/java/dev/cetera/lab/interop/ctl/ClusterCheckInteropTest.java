package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `cluster check` and `cluster status --wide`, on members of both programs.
@Tag("interop")
class ClusterCheckInteropTest {
    private static final Program ETCD = Program.etcd("3.7");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Ceteractl at(Member... members) {
        var endpoints = Stream.of(members).map(Member::endpoint).collect(Collectors.joining(","));
        return new Ceteractl(List.of("--endpoints=" + endpoints, "--dial-timeout=20s", "--command-timeout=20s"));
    }

    private static String failureOf(Ceteractl ceteractl, String options) {
        var result = ceteractl.run("cluster check " + options);
        assertThat(result.code()).as("%s", result).isOne();
        return result.out();
    }

    private static List<String> programs(Member observer) {
        var status = JsonParser.parseString(at(observer).runOk("cluster status --wide -w json"));
        return status.getAsJsonObject().getAsJsonArray("members").asList().stream()
                .map(member -> member.getAsJsonObject())
                .map(member -> Stream.of("name", "program", "commit")
                        .map(field -> member.get(field).getAsString().replaceFirst("^[0-9a-f]{8}.*", "COMMIT"))
                        .collect(Collectors.joining(" ")))
                .sorted()
                .toList();
    }

    @Test
    void aVoterCountsOnlyIfAResponseCarriesItsId() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        var first = cluster.member(0);
        var second = cluster.member(1);
        var third = cluster.member(2);
        // As if all had etcd's default client URL.
        for (var member : cluster.members()) {
            member.launch(
                    member == first ? Program.underTest().withFlags("--initial-cluster-release=3.7") : ETCD,
                    "--advertise-client-urls=" + first.endpoint());
        }
        var all = at(first, second, third);
        cluster.eventually("the check passes", () -> all.run("cluster check").code() == 0);
        all.runOk("put key value");

        assertThat(all.runOk("cluster check --revision 2 --members 3")).isEqualTo("revision: 2\nmembers: 3\npassed\n");
        assertThat(all.runOk("cluster check -w json"))
                .isEqualTo("{\"passed\":true,\"revision\":2,\"members\":3,\"problems\":[]}\n");
        assertThat(failureOf(all, "--revision 3")).contains(second.endpoint() + ": its revision is 2, below 3");
        assertThat(failureOf(all, "--members 1")).contains("its number of members is 3, not 1");
        assertThat(all.run("cluster check --revision 1").err()).contains("the revision of an empty cluster");
        assertThat(failureOf(at(first), "")).contains("voter m2", "voter m3", "another member responds");
        var commit = programs(first).getFirst().substring("m1 cetera ".length());
        assertThat(commit).isIn("COMMIT", "unknown"); // a build without Git has none
        assertThat(programs(first)).containsExactly("m1 cetera " + commit, "m2 etcd ", "m3 etcd ");

        third.kill();
        assertThat(failureOf(at(first, second), ""))
                .contains("problem: voter m3")
                .doesNotContain("voter m2");
        assertThat(programs(first)).endsWith("m2 etcd ", "m3 unknown unknown");
    }

    @Test
    void aLearnerIsCheckedBesideAVoterAndAnotherClusterIsNot() throws Exception {
        var cluster =
                scope.closing(Cluster.of(scope.directory(), 1, "--strict-reconfig-check=false", "--bcrypt-cost=4"));
        var voter = cluster.start(List.of(ETCD)).member(0);
        var other = scope.closing(Member.create(scope.directory(), "other").start(ETCD));
        assertThat(failureOf(at(voter, other), "")).contains(other.endpoint() + ": it belongs to another cluster");

        var learner = cluster.addLearner("learner", voter).start(ETCD);
        assertThat(failureOf(at(learner), "")).contains("also give a voter in --endpoints");
        for (var command :
                List.of("put key value", "user add root:secret", "user grant-role root root", "auth enable")) {
            at(voter).runOk(command);
        }
        var asRoot = at(learner, voter).withFlags("--user=root:secret");
        cluster.eventually(
                "the check passes",
                () -> asRoot.run("cluster check --revision 2 --members 2").code() == 0);
        assertThat(failureOf(at(voter), "")).contains("log in as a user with the root role");

        learner.kill();
        assertThat(failureOf(asRoot, "")).contains(learner.endpoint(), "connection refused");
    }
}

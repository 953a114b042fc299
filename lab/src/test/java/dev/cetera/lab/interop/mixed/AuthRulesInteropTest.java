package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Simple tokens and inverted ranges in a cluster of one Go member and one Cetera member.
@Tag("interop")
class AuthRulesInteropTest {
    private static final int USERS = 6;
    private static final int PERMISSIONS = 10;
    private static final int RANGES = 12;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.7",
            daily = {"3.4", "3.5"})
    void goAndCeteraAgreeOnSimpleTokensAndInvertedRanges(String release) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 2, "--bcrypt-cost=4"));
        cluster.start(List.of(Program.etcd(release), CETERA.withFlags("--initial-cluster-release=" + release)));
        var go = Session.anonymous(cluster, cluster.member(0));
        var cetera = go.withMember(cluster.member(1));
        go.enableAuth();

        go.login("app").withMember(cetera.member()).put("/app/token-of-go");
        var ceteraRoot = cetera.login("root");
        // Go waits only for the index that the token names, which from 3.5 on is before the token's own entry.
        go.login("root").keys();
        ceteraRoot.withMember(go.member()).put("/app/token-of-ours");

        var random = new Random(1);
        var outcomes = new HashSet<String>();
        for (int user = 0; user < USERS; user++) {
            outcomes.addAll(compareInvertedRanges(go.login("root"), cetera.member(), "user" + user, random));
        }
        assertThat(outcomes).containsExactlyInAnyOrder(Session.OK, "etcdserver: permission denied");
        assertThat(cetera.login("root").keys()).isEqualTo(go.login("root").keys());
    }

    /// Every queried key is permitted, so each refusal is due to the shape of etcd's interval tree.
    private static List<String> compareInvertedRanges(Session root, Member cetera, String user, Random random) {
        root.addUser(user);
        root.grant(user, "~", "~~");
        var permittedKeys = new ArrayList<String>();
        for (int i = 0; i < PERMISSIONS; i++) {
            char first = (char) ('b' + random.nextInt(12));
            permittedKeys.add(first + "0");
            root.grant(user, String.valueOf(first), first + String.valueOf(1 + random.nextInt(9)));
        }
        var goSession = root.login(user);
        var ceteraSession = root.withMember(cetera).login(user);
        var outcomes = new ArrayList<String>();
        for (int i = 0; i < RANGES; i++) {
            var key = permittedKeys.get(random.nextInt(permittedKeys.size()));
            var end = String.valueOf((char) ('a' + random.nextInt(key.charAt(0) - 'a' + 1)));
            var delete = RequestOp.newBuilder().setRequestDeleteRange(deleteRangeRequest(bytes(key), bytes(end)));
            var keyPrefix = "~" + user + "/" + i;
            var expected = Session.outcome(() -> goSession.putInTxnWith(keyPrefix + "/go", delete));
            assertThat(Session.outcome(() -> ceteraSession.putInTxnWith(keyPrefix + "/ours", delete)))
                    .as("%s deletes from %s to %s", user, key, end)
                    .isEqualTo(expected);
            outcomes.add(expected);
        }
        return outcomes;
    }
}

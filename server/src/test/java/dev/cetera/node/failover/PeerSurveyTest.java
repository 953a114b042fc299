package dev.cetera.node.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Availability;
import dev.cetera.node.failover.PeerSurvey.Result;
import dev.cetera.node.spi.PeerClient;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PeerSurveyTest {
    private static final long SECOND = 1_000_000_000;

    private final List<Runnable> responses = new ArrayList<>();
    private final CompletableFuture<Boolean> read = new CompletableFuture<>();
    private final PeerClient peers = (PeerClient) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {PeerClient.class}, (_, _, arguments) -> {
                responses.add((Runnable) arguments[1]);
                return read;
            });
    private final PeerSurvey survey = new PeerSurvey(1, peers, SECOND);

    private Result resultAt(long nanos, String peersClientUrl) {
        var members = List.of(
                new Member(1, List.of("http://a:2380"), "a", List.of("http://localhost:2379"), false),
                new Member(2, List.of("http://b:2380"), "b", List.of(peersClientUrl), false));
        survey.tick(Availability.State.NO_QUORUM, new Membership(members, Set.of(), null), nanos);
        return survey.resultOf(2);
    }

    @Test
    void aPeerThatRespondsServesOnlyOnceItsReadCompletes() {
        assertThat(resultAt(0, "http://b:2379")).isEqualTo(Result.NOT_SERVING);
        responses.getFirst().run();
        assertThat(resultAt(5 * SECOND, "http://b:2379")).isEqualTo(Result.NOT_SERVING);
        read.complete(true);
        assertThat(survey.resultOf(2)).isEqualTo(Result.SERVING);
    }

    @Test
    void aSilentPeerIsUnknownAfterAnElectionTimeout() {
        assertThat(resultAt(0, "http://b:2379")).isEqualTo(Result.NOT_SERVING);
        assertThat(resultAt(SECOND, "http://b:2379")).isEqualTo(Result.UNKNOWN);
    }

    @Test
    void aUrlThatThisMemberAdvertisesTooIsNotQueried() {
        assertThat(resultAt(0, "http://localhost:2379")).isEqualTo(Result.UNKNOWN);
        assertThat(responses).isEmpty();
    }
}

package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Tier;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// A short campaign; `bin/lab campaign --minutes N` is the long one. It asserts only safety guarantees,
/// because a busy machine may be slow.
@Tag("interop")
@Isolated("its load and its members' compilers take both cores")
class CampaignTest {
    /// Starts with a crash loop for one member, and with an aborted snapshot transfer for three.
    private static final long SEED = 18;

    @RegisterExtension
    final TestScope scope = new TestScope();

    static Stream<Arguments> rounds() {
        return LongStream.of(Seeds.of(SEED))
                .boxed()
                .flatMap(seed -> Stream.of(Arguments.of(3, 14, seed), Arguments.of(1, 6, seed))
                        .limit(Tier.runsAllVariants() ? 2 : 1));
    }

    @ParameterizedTest(name = "{0} members, seed {2}")
    @MethodSource("rounds")
    @Tag("variants")
    void clusterKeepsAllGuaranteesUnderFaults(int members, int seconds, long seed) throws Exception {
        String report = Campaign.run(
                new Settings(
                        Program.asShipped(),
                        members,
                        Duration.ZERO,
                        Duration.ofSeconds(seconds),
                        Duration.ofSeconds(1),
                        seed,
                        scope.directory(),
                        // No disk or clock faults: they need a mount and an uncommon package.
                        Set.of(),
                        Settings.FileRetention.DELETED),
                System.out::println);
        System.out.println(report);
        assertThat(report).contains("1 round: no violations");
    }
}

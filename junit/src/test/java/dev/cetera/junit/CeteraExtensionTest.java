package dev.cetera.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import dev.cetera.client.Client;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/// Runs the nested classes in a launcher of their own, to see what is left after them and how they fail.
class CeteraExtensionTest {
    private static final List<CeteraCluster> SEEN = new ArrayList<>();

    @BeforeEach
    void forgetClusters() {
        SEEN.clear();
    }

    @CeteraTest
    static class PerTest {
        private final CeteraCluster ofConstructor;

        PerTest(CeteraCluster cluster) {
            ofConstructor = cluster;
        }

        @BeforeEach
        void prepare(Client client) {
            client.kv().put("prepared", "yes");
        }

        @RepeatedTest(2)
        void isFresh(CeteraCluster cluster, Client client) {
            assertThat(cluster).isSameAs(ofConstructor);
            assertThat(client.kv().get("prepared").first().orElseThrow().version())
                    .isOne();
            SEEN.add(cluster);
        }

        @Test
        @CeteraTest(release = "3.5", flags = "--max-request-bytes=2000")
        void hasItsOwnSettings(
                CeteraCluster cluster,
                @Endpoints List<String> list,
                @Endpoints String[] array,
                @Endpoints List<URI> uris,
                @Endpoints URI[] uriArray,
                @Endpoints String joined) {
            assertThat(list)
                    .isEqualTo(cluster.endpoints())
                    .containsExactly(array)
                    .containsExactly(joined);
            assertThat(uris).containsExactly(URI.create(joined)).containsExactly(uriArray);
            assertThat(cluster.client().maintenance().status(joined).version()).startsWith("3.5.");
            assertThatThrownBy(() -> cluster.client().kv().put("k", "v".repeat(3000)))
                    .hasMessageContaining("too large");
            SEEN.add(cluster);
        }
    }

    @Test
    void eachTestHasItsOwnCluster() {
        assertThat(failuresOf(PerTest.class)).isEmpty();

        assertThat(SEEN).hasSize(3).doesNotHaveDuplicates().allSatisfy(CeteraExtensionTest::isRemoved);
    }

    @CeteraTest(shared = true)
    static class Shared {
        @BeforeAll
        static void prepare(CeteraCluster cluster) {
            SEEN.add(cluster);
        }

        @Test
        void outer(CeteraCluster cluster) {
            SEEN.add(cluster);
        }

        @Nested
        class Inner {
            @Test
            void inner(CeteraCluster cluster) {
                assertThat(cluster.member(0).isRunning()).isTrue();
                SEEN.add(cluster);
            }

            @Test
            @CeteraTest
            void separate(CeteraCluster cluster) {
                assertThat(cluster).isNotSameAs(SEEN.get(0));
            }
        }
    }

    static class InheritsShared extends Shared {}

    @Test
    void aSharedClusterLastsForItsClass() {
        assertThat(failuresOf(InheritsShared.class)).isEmpty();

        assertThat(SEEN).hasSize(3);
        assertThat(Set.copyOf(SEEN)).singleElement().satisfies(CeteraExtensionTest::isRemoved);
    }

    @CeteraTest(shared = true)
    @ParameterizedClass
    @ValueSource(strings = {"first", "second"})
    static class SharedParameterized {
        @Parameter
        String key = "";

        @BeforeAll
        static void prepare(CeteraCluster cluster) {
            SEEN.add(cluster);
        }

        @Test
        void writes(CeteraCluster cluster) {
            cluster.client().kv().put(key, "written");
            SEEN.add(cluster);
        }

        @AfterAll
        static void seesEveryInvocation(Client client) {
            assertThat(client.kv().get("first").count()
                            + client.kv().get("second").count())
                    .isEqualTo(2);
        }
    }

    static class SharedRepeated {
        @RepeatedTest(3)
        @CeteraTest(shared = true)
        void repeated(CeteraCluster cluster) {
            SEEN.add(cluster);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {SharedParameterized.class, SharedRepeated.class})
    void aSharedClusterLastsForAllInvocations(Class<?> tests) {
        assertThat(failuresOf(tests)).isEmpty();

        assertThat(SEEN).hasSize(3);
        assertThat(Set.copyOf(SEEN)).singleElement().satisfies(CeteraExtensionTest::isRemoved);
    }

    @CeteraTest
    static class Failing {
        @Test
        void wrongType(@Endpoints int endpoints) {}

        @Test
        void fails(CeteraCluster cluster) {
            SEEN.add(cluster);
            throw new IllegalStateException("intended");
        }
    }

    @CeteraTest
    static class TooEarly {
        @BeforeAll
        static void prepare(Client client) {}

        @Test
        void neverRuns() {}
    }

    @Test
    void mistakesAreExplainedAndAFailedTestIsCleanedUp() {
        assertThat(failuresOf(Failing.class))
                .satisfiesExactlyInAnyOrder(
                        failure -> assertThat(failure).hasMessageEndingWith("URI[] or String, not int"),
                        failure -> assertThat(failure).hasMessage("intended"));
        assertThat(SEEN).singleElement().satisfies(CeteraExtensionTest::isRemoved);
        assertThat(failuresOf(TooEarly.class))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasMessageContaining("shared = true"));
    }

    private static void isRemoved(CeteraCluster cluster) {
        assertThat(cluster.member(0).isRunning()).isFalse();
        assertThat(cluster.member(0).dataDir()).doesNotExist();
    }

    private static List<Throwable> failuresOf(Class<?> tests) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(tests));
        LauncherFactory.create().execute(request.build(), listener);
        return listener.getSummary().getFailures().stream()
                .map(failure -> failure.getException())
                .toList();
    }
}

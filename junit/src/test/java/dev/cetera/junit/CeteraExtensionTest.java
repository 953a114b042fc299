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
    private static final List<CeteraCluster> CLUSTERS = new ArrayList<>();

    @BeforeEach
    void clearClusters() {
        CLUSTERS.clear();
    }

    @CeteraTest
    static class PerTest {
        private final CeteraCluster constructorCluster;

        PerTest(CeteraCluster cluster) {
            constructorCluster = cluster;
        }

        @BeforeEach
        void prepare(Client client) {
            client.kv().put("prepared", "yes");
        }

        @RepeatedTest(2)
        void eachRepetitionGetsFreshCluster(CeteraCluster cluster, Client client) {
            assertThat(cluster).isSameAs(constructorCluster);
            assertThat(client.kv().get("prepared").first().orElseThrow().version())
                    .isOne();
            CLUSTERS.add(cluster);
        }

        @Test
        @CeteraTest(release = "3.5", flags = "--max-request-bytes=2000")
        void methodAnnotationOverridesClassSettings(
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
            CLUSTERS.add(cluster);
        }
    }

    @Test
    void eachTestHasItsOwnCluster() {
        assertThat(failuresOf(PerTest.class)).isEmpty();

        assertThat(CLUSTERS).hasSize(3).doesNotHaveDuplicates().allSatisfy(CeteraExtensionTest::assertRemoved);
    }

    @CeteraTest(shared = true)
    static class Shared {
        @BeforeAll
        static void prepare(CeteraCluster cluster) {
            CLUSTERS.add(cluster);
        }

        @Test
        void outerTestGetsSharedCluster(CeteraCluster cluster) {
            CLUSTERS.add(cluster);
        }

        @Nested
        class Inner {
            @Test
            void nestedTestGetsSharedCluster(CeteraCluster cluster) {
                assertThat(cluster.member(0).isRunning()).isTrue();
                CLUSTERS.add(cluster);
            }

            @Test
            @CeteraTest
            void annotatedMethodGetsItsOwnCluster(CeteraCluster cluster) {
                assertThat(cluster).isNotSameAs(CLUSTERS.get(0));
            }
        }
    }

    static class InheritsShared extends Shared {}

    @Test
    void aSharedClusterLastsForItsClass() {
        assertThat(failuresOf(InheritsShared.class)).isEmpty();

        assertThat(CLUSTERS).hasSize(3);
        assertThat(Set.copyOf(CLUSTERS)).singleElement().satisfies(CeteraExtensionTest::assertRemoved);
    }

    @CeteraTest(shared = true)
    @ParameterizedClass
    @ValueSource(strings = {"first", "second"})
    static class SharedParameterized {
        @Parameter
        String key = "";

        @BeforeAll
        static void prepare(CeteraCluster cluster) {
            CLUSTERS.add(cluster);
        }

        @Test
        void eachInvocationWritesToSharedCluster(CeteraCluster cluster) {
            cluster.client().kv().put(key, "written");
            CLUSTERS.add(cluster);
        }

        @AfterAll
        static void assertAllInvocationsWrote(Client client) {
            assertThat(client.kv().get("first").count()
                            + client.kv().get("second").count())
                    .isEqualTo(2);
        }
    }

    static class SharedRepeated {
        @RepeatedTest(3)
        @CeteraTest(shared = true)
        void eachRepetitionGetsSharedCluster(CeteraCluster cluster) {
            CLUSTERS.add(cluster);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {SharedParameterized.class, SharedRepeated.class})
    void aSharedClusterLastsForAllInvocations(Class<?> testClass) {
        assertThat(failuresOf(testClass)).isEmpty();

        assertThat(CLUSTERS).hasSize(3);
        assertThat(Set.copyOf(CLUSTERS)).singleElement().satisfies(CeteraExtensionTest::assertRemoved);
    }

    @CeteraTest
    static class Failing {
        @Test
        void endpointsParameterOfWrongTypeFails(@Endpoints int endpoints) {}

        @Test
        void failsAfterClusterStarts(CeteraCluster cluster) {
            CLUSTERS.add(cluster);
            throw new IllegalStateException("intended");
        }
    }

    @CeteraTest
    static class UnsharedClusterInBeforeAll {
        @BeforeAll
        static void prepare(Client client) {}

        @Test
        void isSkippedAfterBeforeAllFails() {}
    }

    @Test
    void misuseIsReportedAndFailedTestsClusterIsRemoved() {
        assertThat(failuresOf(Failing.class))
                .satisfiesExactlyInAnyOrder(
                        failure -> assertThat(failure).hasMessageEndingWith("URI[] or String, not int"),
                        failure -> assertThat(failure).hasMessage("intended"));
        assertThat(CLUSTERS).singleElement().satisfies(CeteraExtensionTest::assertRemoved);
        assertThat(failuresOf(UnsharedClusterInBeforeAll.class))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasMessageContaining("shared = true"));
    }

    private static void assertRemoved(CeteraCluster cluster) {
        assertThat(cluster.member(0).isRunning()).isFalse();
        assertThat(cluster.member(0).dataDir()).doesNotExist();
    }

    private static List<Throwable> failuresOf(Class<?> testClass) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(testClass));
        LauncherFactory.create().execute(request.build(), listener);
        return listener.getSummary().getFailures().stream()
                .map(failure -> failure.getException())
                .toList();
    }
}

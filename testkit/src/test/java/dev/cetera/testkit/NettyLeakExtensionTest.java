package dev.cetera.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/// Runs fixture classes in a nested launcher. It inherits auto-detection from the build's system properties, so
/// these tests also fail if the build stops registering the extension.
class NettyLeakExtensionTest {
    private static final Map<String, String> NO_WAIT = Map.of(NettyLeakExtension.TIMEOUT_SECONDS, "0");
    private static final CountDownLatch ALLOCATED = new CountDownLatch(1);
    private static final CountDownLatch OVERLAPPING_CLASS_ENDED = new CountDownLatch(1);

    @Test
    void leakFailsOnlyTheLeakingClass() {
        assertThat(failures(NO_WAIT, Leaks.class, ReleasesOnClose.class))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasStackTraceContaining("buffers leaked in Leaks"));
    }

    @Test
    void aLeakInShadedNettyFailsItsClass() {
        assertThat(failures(NO_WAIT, LeaksShaded.class))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasStackTraceContaining("buffers leaked in LeaksShaded"));
    }

    @Test
    void anInteropClassIsCheckedOnlyForShadedNetty() {
        assertThat(failures(NO_WAIT, InteropLeaks.class, InteropLeaksShaded.class))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasStackTraceContaining("leaked in InteropLeaksShaded"));
    }

    @Test
    void aReleaseShortlyAfterTheClassIsNoLeak() {
        assertThat(failures(Map.of(), ReleasesLater.class)).isEmpty();
    }

    @Test
    void theBufferOfAConcurrentClassIsNoLeak() {
        var parallel = Map.of(
                NettyLeakExtension.TIMEOUT_SECONDS,
                "0",
                "junit.jupiter.execution.parallel.enabled",
                "true",
                "junit.jupiter.execution.parallel.mode.classes.default",
                "concurrent",
                "junit.jupiter.execution.parallel.config.executor-service",
                "worker_thread_pool",
                "junit.jupiter.execution.parallel.config.strategy",
                "fixed",
                "junit.jupiter.execution.parallel.config.fixed.parallelism",
                "3");
        assertThat(failures(parallel, Holds.class, Overlaps.class)).isEmpty();
    }

    private static List<Throwable> failures(Map<String, String> parameters, Class<?>... classes) {
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(Arrays.stream(classes)
                        .map(DiscoverySelectors::selectClass)
                        .toList())
                .configurationParameters(parameters)
                .configurationParameter(Fixture.ENABLED, "true")
                .build();
        var summary = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request, summary, new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (test.getDisplayName().endsWith(Overlaps.class.getSimpleName())) {
                    OVERLAPPING_CLASS_ENDED.countDown();
                }
            }
        });
        var failures = summary.getSummary().getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .toList();
        assertThat(summary.getSummary().getTestsSucceededCount())
                .as("passed test methods; failures: %s", failures)
                .isEqualTo(classes.length);
        return failures;
    }

    /// Keeps a fixture from running outside the nested launcher.
    static class Fixture {
        static final String ENABLED = "cetera.leaks.fixtures";

        boolean enabled(ExtensionContext context) {
            return context.getConfigurationParameter(ENABLED).isPresent();
        }
    }

    static class Leaks extends Fixture {
        @Test
        @EnabledIf("enabled")
        void run() {
            var _ = ByteBufAllocator.DEFAULT.directBuffer();
        }
    }

    static class LeaksShaded extends Fixture {
        @Test
        @EnabledIf("enabled")
        void run() {
            var _ = io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator.DEFAULT.directBuffer();
        }
    }

    @Tag("interop")
    static class InteropLeaks extends Leaks {}

    @Tag("interop")
    static class InteropLeaksShaded extends LeaksShaded {}

    static class ReleasesOnClose extends Fixture {
        @AutoClose("release")
        static final ByteBuf BUFFER = ByteBufAllocator.DEFAULT.directBuffer();

        @Test
        @EnabledIf("enabled")
        void run() {
            assertThat(BUFFER.refCnt()).isOne();
        }
    }

    static class ReleasesLater extends Fixture {
        @Test
        @EnabledIf("enabled")
        void run() {
            ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer();
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS).execute(buffer::release);
        }
    }

    static class Holds extends Fixture {
        @Test
        @EnabledIf("enabled")
        void run() throws InterruptedException {
            ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer();
            ALLOCATED.countDown();
            OVERLAPPING_CLASS_ENDED.await();
            buffer.release();
        }
    }

    static class Overlaps extends Fixture {
        @Test
        @EnabledIf("enabled")
        void run() throws InterruptedException {
            ALLOCATED.await();
        }
    }
}

package dev.cetera.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Fails a test class that leaves a Netty buffer unreleased. JUnit auto-detects it in every module that depends on
/// the testkit.
///
/// Netty's `LeakPresenceDetector` counts allocations and releases, so the result depends neither on sampling nor
/// on garbage collection. A count cannot tell concurrent classes apart. It is therefore checked whenever the last
/// running class ends, and the failure lists all classes since the previous check.
///
/// Classes tagged `interop` are checked only for the client's shaded Netty. Their members are other processes, and
/// gRPC's own client never releases the responses that such a test leaves unread on purpose.
///
/// These are not counted either:
///
/// - Buffers in other processes, and those of a Netty in another class loader, as in `cetera-junit`.
/// - Unpooled heap buffers, buffers made without an allocator, and Netty's own static buffers.
/// - Resources other than buffers, such as sockets.
/// - A buffer that is held too long, but released when its connection closes.
///
/// Thread-safe. No class starts during a check.
public final class NettyLeakExtension implements BeforeAllCallback {
    /// The configuration parameter for the seconds that event loops get to finish closing their channels.
    static final String TIMEOUT_SECONDS = "cetera.leaks.timeout";

    private static final List<LeakCounter> COUNTERS = installCounters();

    private final List<String> uncheckedClasses = new ArrayList<>();
    private int runningClasses;
    private boolean anyInterop;

    /// Returns the counters of the copies that are present, the unshaded one first.
    private static List<LeakCounter> installCounters() {
        var counters = new ArrayList<LeakCounter>();
        if (isPresent("io.netty")) {
            counters.add(NettyLeakCounter.install());
        }
        if (isPresent("io.grpc.netty.shaded.io.netty")) {
            counters.add(ShadedNettyLeakCounter.install());
        }
        return List.copyOf(counters);
    }

    private static boolean isPresent(String nettyPackage) {
        try {
            Class.forName(nettyPackage + ".buffer.ByteBuf", false, NettyLeakExtension.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException _) {
            return false;
        }
    }

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        var timeout = Duration.ofSeconds(context.getConfigurationParameter(TIMEOUT_SECONDS, Long::valueOf)
                .orElse(30L));
        runningClasses++;
        anyInterop |= context.getTags().contains("interop");
        uncheckedClasses.add(context.getRequiredTestClass().getSimpleName());
        // JUnit closes the store after all callbacks and in reverse order, so the check follows every other cleanup.
        AutoCloseable check = () -> classEnded(timeout);
        context.getStore(ExtensionContext.Namespace.create(NettyLeakExtension.class))
                .put(context.getUniqueId(), check);
    }

    private synchronized void classEnded(Duration timeout) {
        runningClasses--;
        if (runningClasses > 0) {
            return;
        }
        String classes = String.join(", ", uncheckedClasses);
        uncheckedClasses.clear();
        if (anyInterop && isPresent("io.netty")) {
            COUNTERS.getFirst().reset();
        }
        anyInterop = false;
        try {
            Await.await(
                    "all buffers are released", timeout, () -> COUNTERS.stream().noneMatch(LeakCounter::hasUnreleased));
        } catch (AssertionError timeoutError) {
            var leak = new AssertionError(
                    "Netty buffers leaked in " + classes + "; -Dcetera.leaks.stacks=true shows their allocation",
                    timeoutError);
            for (LeakCounter counter : COUNTERS) {
                try {
                    counter.checkAndReset();
                } catch (IllegalStateException e) {
                    leak.addSuppressed(e);
                }
            }
            throw leak;
        }
    }
}

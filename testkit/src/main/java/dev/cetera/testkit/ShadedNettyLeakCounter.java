package dev.cetera.testkit;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.util.LeakPresenceDetector;
import io.grpc.netty.shaded.io.netty.util.LeakPresenceDetector.ResourceScope;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetectorFactory;

/// The [LeakCounter] for the client's Netty, which gRPC shades.
final class ShadedNettyLeakCounter extends ResourceLeakDetectorFactory implements LeakCounter {
    private static final String NAME = "shaded Netty";

    private volatile ResourceScope scope = new ResourceScope(NAME);

    /// Must be called before Netty allocates its first buffer.
    static LeakCounter install() {
        var counter = new ShadedNettyLeakCounter();
        setResourceLeakDetectorFactory(counter);
        return counter;
    }

    @Override
    @SuppressWarnings("deprecation") // the factory's only abstract method
    public <T> ResourceLeakDetector<T> newResourceLeakDetector(Class<T> type, int samplingInterval, long maxActive) {
        if (!ByteBuf.class.isAssignableFrom(type)) {
            // Finalizers release some other resources, such as OpenSSL's key material.
            return new ResourceLeakDetector<>(type, samplingInterval);
        }
        return new LeakPresenceDetector<T>(type) {
            @Override
            protected ResourceScope currentScope() {
                return scope;
            }
        };
    }

    @Override
    public boolean hasUnreleased() {
        return scope.hasOpenResources();
    }

    @Override
    public void reset() {
        scope = new ResourceScope(NAME);
    }

    @Override
    public void checkAndReset() {
        ResourceScope previous = scope;
        reset();
        previous.close();
    }
}

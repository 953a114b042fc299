package dev.cetera.http2;

/// Turns off the TCP statistics of grpc-java, which no metric here uses. It has no setting for that, and reads them
/// from each socket after it has closed, which costs three exceptions. Stateless.
public final class GrpcTcpMetrics {
    private GrpcTcpMetrics() {}

    /// Affects all of the JVM's unshaded gRPC connections. Returns false if this release of gRPC does not allow it.
    public static boolean disable() {
        try {
            var field = Class.forName("io.grpc.netty.TcpMetrics").getDeclaredField("epollInfo");
            field.setAccessible(true);
            field.set(null, null);
            return true;
        } catch (ReflectiveOperationException | RuntimeException _) {
            return false;
        }
    }
}

package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.loop.TimeSource;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HostResolverTest {
    /// Advances by 31 seconds at each read.
    private static final class FastClock implements TimeSource {
        private long nanos;

        @Override
        public long nanos() {
            nanos += 31_000_000_000L;
            return nanos;
        }

        @Override
        public long unixNanos() {
            return 0;
        }
    }

    private final List<String> lookups = new ArrayList<>();

    private InetAddress[] lookUp(String name) throws UnknownHostException {
        lookups.add(name);
        return switch (name) {
            case "http" -> new InetAddress[] {InetAddress.ofLiteral("10.0.0.1")};
            case "six" -> new InetAddress[] {InetAddress.ofLiteral("fd00::1")};
            default -> throw new UnknownHostException(name);
        };
    }

    @Test
    void hostNameIsResolvedOnceAndCached() {
        var resolver = new HostResolver(this::lookUp, TimeSource.system());
        assertThat(resolver.resolve("http://http:2380")).containsExactly("http://10.0.0.1:2380");
        assertThat(resolver.resolve("http://http:2380")).containsExactly("http://10.0.0.1:2380");
        assertThat(resolver.resolve("https://six:1")).containsExactly("https://[fd00:0:0:0:0:0:0:1]:1");
        assertThat(lookups).containsExactly("http", "six");
    }

    @Test
    void ipLiteralsAndLocalhostAreNotResolved() {
        var resolver = new HostResolver(this::lookUp, TimeSource.system());
        for (var url : List.of("http://127.0.0.1:1", "http://[::1]:1", "http://localhost:1", "unix://file:1")) {
            assertThat(resolver.resolve(url)).containsExactly(url);
        }
        assertThat(lookups).isEmpty();
    }

    @Test
    void unresolvableHostIsUnchangedAfterTimeout() {
        var resolver = new HostResolver(this::lookUp, new FastClock());
        assertThat(resolver.resolve("http://nowhere:1")).containsExactly("http://nowhere:1");
    }
}

package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An application that embeds a member does not get `cetera-client`, an optional dependency, and must not need it.
class WithoutClientTest {
    /// Runs in the restricted class loader. Returns the port on which the member served.
    public static final class Application implements Function<List<String>, Integer> {
        @Override
        public Integer apply(List<String> flags) {
            try (var member = Cetera.start(Config.ofFlags(flags.toArray(String[]::new)), _ -> {})) {
                member.awaitServing(60_000);
                return member.clientAddresses().getFirst().getPort();
            } catch (IOException | InterruptedException failed) {
                throw new IllegalStateException(failed);
            }
        }
    }

    private static URLClassLoader withoutClient() throws IOException {
        var urls = new ArrayList<URL>();
        for (var entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.contains("grpc-netty-shaded")) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.startsWith("dev.cetera.client.")) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }

            @Override
            public @Nullable URL findResource(String name) {
                return name.startsWith("dev/cetera/client/") ? null : super.findResource(name);
            }
        };
    }

    @Test
    @SuppressWarnings("unchecked") // the class is Application
    void aMemberServesAndDiscoveryNamesTheMissingDependency(@TempDir Path dir) throws Exception {
        var common = List.of(
                "--data-dir=" + dir,
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--initial-advertise-peer-urls=http://127.0.0.1:0");
        var loader = withoutClient(); // stays open for the member's last threads
        var application = (Function<List<String>, Integer>)
                loader.loadClass(Application.class.getName()).getConstructor().newInstance();
        var thread = Thread.currentThread();
        var previous = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            assertThatThrownBy(() -> application.apply(with(common, "--discovery-srv=cluster.test")))
                    .hasMessageContaining("need dev.cetera:cetera-client");
            assertThat(application.apply(with(common, "--initial-cluster=default=http://127.0.0.1:0")))
                    .isPositive();
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    private static List<String> with(List<String> flags, String another) {
        var all = new ArrayList<>(flags);
        all.add(another);
        return all;
    }
}

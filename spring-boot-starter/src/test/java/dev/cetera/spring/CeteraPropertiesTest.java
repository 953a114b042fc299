package dev.cetera.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.ClientConfig;
import dev.cetera.client.Tls;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class CeteraPropertiesTest {
    @Test
    void fileLocationsAreTheFilesThemselves(@TempDir Path directory) {
        var file = directory.resolve("my file.pem");

        var config = bind("tls.trusted-ca=file:ca.pem", "tls.certificate=file:" + file, "tls.key=" + file.toUri());

        assertThat(config.tls()).contains(Tls.trusting(Path.of("ca.pem")).withCertificate(file, file));
    }

    @Test
    void classPathLocationsAreReadFromDirectoriesAndJars(@TempDir Path directory) throws IOException {
        var ca = Files.createFile(directory.resolve("ca.pem"));
        var jar = directory.resolve("my application.jar");
        try (var zip = FileSystems.newFileSystem(jar, Map.of("create", "true"))) {
            for (var name : List.of("certificate", "key")) {
                Files.writeString(zip.getPath(name + ".pem"), name);
            }
        }
        var thread = Thread.currentThread();
        var previous = thread.getContextClassLoader();
        var classPath = new URL[] {directory.toUri().toURL(), jar.toUri().toURL()};
        try (var loader = new URLClassLoader(classPath, previous)) {
            thread.setContextClassLoader(loader);

            var config = bind(
                    "tls.trusted-ca=classpath:ca.pem",
                    "tls.certificate=classpath:certificate.pem",
                    "tls.key=classpath:/key.pem");

            var tls = config.tls().orElseThrow();
            assertThat(tls.authorities()).contains(ca);
            assertThat(tls.certificate().orElseThrow()).hasContent("certificate");
            assertThat(tls.key().orElseThrow()).hasContent("key");
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    @Test
    void missingResourceNamesItsProperty() {
        assertThatThrownBy(() -> bind("tls.trusted-ca=classpath:absent.pem"))
                .hasMessageStartingWith("cannot read cetera.tls.trusted-ca=classpath:absent.pem");
    }

    @Test
    void emptyValuesCountAsNotSet() {
        assertThat(bind("tls.trusted-ca=", "tls.certificate=", "tls.key=", "tls.server-name=")
                        .tls())
                .isEmpty();
        assertThat(bind("tls.trusted-ca=", "tls.server-name=etcd").tls())
                .contains(Tls.system().withServerName("etcd"));
        assertThat(bind("tls.trusted-ca=ca.pem", "tls.server-name=").tls()).contains(Tls.trusting(Path.of("ca.pem")));
        assertThat(bind("username=", "password=").login()).isEmpty();
        assertThat(bind("timeout=").timeout()).isEqualTo(Duration.ofSeconds(10));
        assertThatThrownBy(() -> bind("endpoints=")).hasMessageContaining("cetera.endpoints is not set");
        assertThatThrownBy(() -> bind("tls.certificate=c.pem", "tls.key=")).hasMessageContaining("set together");
        assertThatThrownBy(() -> bind("username=", "password=secret")).hasMessageContaining("set together");
    }

    @Test
    void userMayHaveAnEmptyPassword() {
        assertThat(bind("username=app", "password=").login()).contains(new ClientConfig.Login("app", ""));
    }

    private static ClientConfig bind(String... properties) {
        var source = new MapConfigurationPropertySource(Map.of("cetera.endpoints", "127.0.0.1:2379"));
        for (var property : properties) {
            var parts = property.split("=", 2);
            source.put("cetera." + parts[0], parts[1]);
        }
        return new Binder(source)
                .bindOrCreate("cetera", CeteraProperties.class).toBuilder().config();
    }
}

package dev.cetera.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.KV;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.junit.CeteraCluster;
import dev.cetera.junit.CeteraTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.config.ConfigDataResourceNotFoundException;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

@CeteraTest(flags = {"--bcrypt-cost=4", "--max-txn-ops=20000"})
class ConfigImportTest {
    private final CeteraCluster cluster;
    private final KV kv;
    private final Path directory;

    ConfigImportTest(CeteraCluster cluster, @TempDir Path directory) {
        this.cluster = cluster;
        this.kv = cluster.client().kv();
        this.directory = directory;
    }

    @Test
    void keysBecomePropertiesAndOverrideTheImportingFile() throws IOException {
        kv.put("/app/server/port", "8081");
        kv.put("/app/greeting.text", "grüß dich\nzweite Zeile");
        kv.put("/app2/other", "x");

        var environment = load("spring.config.import=cetera:/app", "server.port=1");

        assertThat(environment.getProperty("server.port")).isEqualTo("8081");
        assertThat(environment.getProperty("greeting.text")).isEqualTo("grüß dich\nzweite Zeile");
        assertThat(environment.containsProperty("2.other")).isFalse();
    }

    @Test
    void theDefaultPrefixNamesTheApplicationAndLaterImportsWin() throws IOException {
        kv.put("/config/common/a", "common");
        kv.put("/config/common/b", "common");
        kv.put("/config/shop/b", "shop");

        var environment = load("spring.application.name=shop", "spring.config.import=cetera:/config/common/,cetera:");

        assertThat(environment.getProperty("a")).isEqualTo("common");
        assertThat(environment.getProperty("b")).isEqualTo("shop");
    }

    @Test
    void laterImportWinsBetweenFileAndPrefix() throws IOException {
        kv.put("/app/from", "etcd");
        kv.put("/app/only", "etcd");
        var file = "file:" + Files.writeString(directory.resolve("local.properties"), "from=file");

        var fileLast = load("spring.config.import=cetera:/app/," + file);
        var fileFirst = load("spring.config.import=" + file + ",cetera:/app/");

        assertThat(fileLast.getProperty("from")).isEqualTo("file");
        assertThat(fileLast.getProperty("only")).isEqualTo("etcd");
        assertThat(fileFirst.getProperty("from")).isEqualTo("etcd");
    }

    @Test
    void prefixImportedTwiceTakesTheHigherPrecedence() throws IOException {
        kv.put("/app/from", "etcd");
        var file = Files.writeString(
                directory.resolve("local.properties"), "from=file\nspring.config.import=cetera:/app/");

        assertThat(load("spring.config.import=cetera:/app/,file:" + file).getProperty("from"))
                .isEqualTo("etcd");
    }

    @Test
    void aPrefixMayImportAnother() throws IOException {
        kv.put("/app/spring/config/import", "cetera:/more/");
        kv.put("/app/from", "app");
        kv.put("/app/only", "app");
        kv.put("/more/from", "more");

        var environment = load("spring.config.import=cetera:/app/");

        assertThat(environment.getProperty("from")).isEqualTo("more");
        assertThat(environment.getProperty("only")).isEqualTo("app");
    }

    @Test
    void aProfileSelectsTheCluster() throws IOException {
        try (var production = CeteraCluster.builder().start()) {
            kv.put("/app/from", "development");
            production.client().kv().put("/app/from", "production");
            var endpoints = "cetera.endpoints=" + production.member(0).endpoint();
            Files.writeString(
                    directory.resolve("application-file.properties"),
                    endpoints + "\nspring.config.import=cetera:/app/");

            var byDocument = load(
                    "spring.config.import=cetera:/app/",
                    "spring.profiles.active=document",
                    "#---",
                    "spring.config.activate.on-profile=document",
                    endpoints);
            var byFile = load("spring.profiles.active=file");

            assertThat(byDocument.getProperty("from")).isEqualTo("production");
            assertThat(byFile.getProperty("from")).isEqualTo("production");
        }
    }

    @Test
    void onlyAnOptionalImportMayBeEmptyOrUnreachable() throws IOException {
        assertThatThrownBy(() -> load("spring.config.import=cetera:/app/"))
                .isInstanceOf(ConfigDataResourceNotFoundException.class)
                .hasMessageContaining("cetera:/app/");
        assertThat(load("spring.config.import=optional:cetera:/app/", "a=file").getProperty("a"))
                .isEqualTo("file");

        kv.put("/app/a", "etcd");
        cluster.member(0).kill();

        assertThatThrownBy(() -> load("spring.config.import=cetera:/app/", "cetera.dial-timeout=100ms"))
                .hasMessageStartingWith("cannot read cetera:/app/ from " + cluster.endpoints());
        assertThat(load("spring.config.import=optional:cetera:/app/", "cetera.dial-timeout=100ms", "a=file")
                        .getProperty("a"))
                .isEqualTo("file");
    }

    @Test
    void aWrongPasswordFailsEvenAnOptionalImport() {
        var auth = cluster.client().auth();
        auth.addRole("root");
        auth.addUser("root", "right");
        auth.grantRole("root", "root");
        auth.enable();

        assertThatThrownBy(() ->
                        load("spring.config.import=optional:cetera:", "cetera.username=root", "cetera.password=wrong"))
                .hasMessageContaining("authentication failed");
    }

    @Test
    void ambiguousAndOversizedPrefixesAreRejected() {
        kv.put("/twice/a/b", "1");
        kv.put("/twice/a.b", "2");
        kv.commit(Txn.when()
                .then(IntStream.rangeClosed(0, CeteraConfigDataLoader.MAX_KEYS)
                        .mapToObj(i -> Op.put("/many/" + i, ""))
                        .toArray(Op[]::new)));

        assertThatThrownBy(() -> load("spring.config.import=cetera:/twice"))
                .hasMessage("cetera:/twice/ has several keys for the property a.b");
        assertThatThrownBy(() -> load("spring.config.import=cetera:/many"))
                .hasMessage("cetera:/many/ has 10001 keys; at most 10000 can be imported");
    }

    /// Processes an `application.properties` with the cluster's endpoint and these lines.
    private Environment load(String... lines) throws IOException {
        Files.writeString(
                directory.resolve("application.properties"),
                "cetera.endpoints=" + cluster.member(0).endpoint() + "\ncetera.dial-timeout=60s\ncetera.timeout=60s\n"
                        + String.join("\n", lines));
        var environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource("test", Map.of("spring.config.location", directory + "/")));
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        return environment;
    }
}

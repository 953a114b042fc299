package dev.cetera.lab.client;

import static dev.cetera.lab.client.ExamplesInteropTest.deployed;
import static dev.cetera.lab.client.ExamplesInteropTest.entries;
import static dev.cetera.lab.client.ExamplesInteropTest.fromRootPom;
import static dev.cetera.lab.client.ExamplesInteropTest.maven;
import static dev.cetera.lab.client.ExamplesInteropTest.scope;
import static dev.cetera.lab.client.ExamplesInteropTest.workPath;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.LoopbackPorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the plain and the shaded client beside jetcd, in fat jars and on the module path. One Maven run builds all
/// the applications, from the sources in `src/test/applications` and the artifacts that [ExamplesInteropTest]
/// publishes.
abstract class ClientPackaging {
    private static final Path SOURCES = Path.of("src/test/applications").toAbsolutePath();
    private static final String SHADE = """
            <plugin>
              <artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
              <executions><execution><goals><goal>shade</goal></goals></execution></executions>
            </plugin>
            """;
    private static final String REPACKAGE = """
            <plugin>
              <groupId>org.springframework.boot</groupId>
              <artifactId>spring-boot-maven-plugin</artifactId><version>4.2.1</version>
              <executions><execution><goals><goal>repackage</goal></goals></execution></executions>
            </plugin>
            """;
    private static final String WITHOUT_CLIENT = """
            <exclusions>
              <exclusion><groupId>dev.cetera</groupId><artifactId>cetera-client</artifactId></exclusion>
            </exclusions>
            """;
    private static final String[] CLIENT_OUTPUT = {"watched green", "epoll is loaded"};

    private static String endpoint = "";
    private static String tlsEndpoint = "";

    @BeforeAll
    static void buildApplications() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "a"));
        endpoint = member.endpoint();
        try (var port = LoopbackPorts.reserve()) {
            tlsEndpoint = "https://127.0.0.1:" + port.getLocalPort();
        }
        var listenFlag = "--listen-client-urls=" + endpoint + "," + tlsEndpoint;
        member.start(Program.underTestWithoutTraining(), "--auto-tls", listenFlag);
        Files.copy(
                member.dataDir().resolve("fixtures/client/cert.pem"),
                Files.createDirectories(path("spring/src/main/resources")).resolve("ca.pem"));

        var plain = cetera("client", "");
        var shaded = cetera("client-shaded", "");
        var junit = cetera("junit", "");
        var grpcBom = "<dependencyManagement><dependencies>%s</dependencies></dependencyManagement>"
                .formatted(dependency("io.grpc", "grpc-bom", "1.60.0", "<type>pom</type><scope>import</scope>"));
        var modules = List.of(
                module("plain-0.7.7", jetcd("0.7.7") + junit, ""),
                module("plain-0.8.3", jetcd("0.8.3") + plain, ""),
                module("plain-newest", jetcd(property("jetcd.version")) + plain, ""),
                module("bom-0.7.7", jetcd("0.7.7") + plain, grpcBom),
                module("shaded-0.7.7", jetcd("0.7.7") + shaded + cetera("junit", WITHOUT_CLIENT), ""),
                module("shaded-0.8.3", jetcd("0.8.3") + shaded, ""),
                module("plain", plain, build("PutAndWatch", SHADE)),
                module("shaded", shaded, build("PutAndWatch", SHADE)),
                module("spring", shaded + cetera("spring-boot-starter", WITHOUT_CLIENT), build("Spring", REPACKAGE)));
        writePom(path(""), "pom", "<modules>" + String.join("", modules) + "</modules>");
        var _ = maven(
                path(""),
                Map.of(),
                "package",
                "-Dmaven.test.skip",
                "org.apache.maven.plugins:maven-dependency-plugin:" + pluginVersion("dependency") + ":build-classpath",
                "-Dmdep.outputFile=class-path");
        compile(
                "-proc:none",
                "-cp",
                classPath("shaded-0.7.7"),
                "-d",
                path("classes").toString(),
                source("PutAndWatch"),
                source("BesideJetcd"),
                source("StartCluster"));
    }

    @Test
    void applicationGetsTheTestedLibraryVersions() throws IOException {
        assertThat(classPath("plain"))
                .contains(
                        "grpc-core-" + property("grpc.version") + ".jar",
                        "guava-" + property("guava.version") + ".jar",
                        "protobuf-java-" + property("protobuf.client.version") + ".jar");
    }

    @ParameterizedTest
    @CsvSource({"plain-0.7.7, PutAndWatch", "plain-0.8.3, PutAndWatch", "plain-0.7.7, StartCluster"})
    void incompatibleGrpcJarsFailAtOnceWithTheRemedy(String project, String application) throws Exception {
        assertThat(java("-cp", classPath(project), "example." + application, endpoint))
                .anyMatch(line -> line.matches("cannot start: .*grpc-bom.*cetera-client-shaded.*"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"shaded-0.7.7", "shaded-0.8.3", "bom-0.7.7", "plain-newest"})
    void clientAndJetcdWorkInOneJvm(String project) throws Exception {
        assertThat(java("-cp", classPath(project), "example.BesideJetcd", endpoint))
                .contains(CLIENT_OUTPUT)
                .contains("jetcd read green");
    }

    @Test
    void junitClusterWorksWithTheShadedClient() throws Exception {
        assertThat(java("-cp", classPath("shaded-0.7.7"), "example.StartCluster"))
                .contains(CLIENT_OUTPUT);
    }

    @Test
    void plainClientWorksInAFatJarWithoutTheServiceFilesOfGrpcCore() throws Exception {
        try (var jar = FileSystems.newFileSystem(Path.of(fatJar("plain")))) {
            for (var service : List.of("io.grpc.NameResolverProvider", "io.grpc.LoadBalancerProvider")) {
                assertThat(Files.readString(jar.getPath("META-INF/services", service)))
                        .doesNotContain("io.grpc.internal.");
            }
        }
        assertThat(java("-cp", fatJar("plain"), "example.PutAndWatch", endpoint))
                .containsExactly(CLIENT_OUTPUT);
    }

    @Test
    void shadedClientWorksInAFatJar() throws Exception {
        assertThat(java("-cp", fatJar("shaded"), "example.PutAndWatch", endpoint))
                .containsExactly(CLIENT_OUTPUT);
    }

    @Test
    void shadedClientWorksInASpringBootJarThatContainsItsCa() throws Exception {
        var output = java(
                "-jar",
                fatJar("spring"),
                "--cetera.endpoints=" + tlsEndpoint,
                "--cetera.timeout=60s",
                "--cetera.tls.trusted-ca=classpath:ca.pem");

        assertThat(output).contains("over TLS blue");
    }

    @Test
    void shadedClientWorksOnTheModulePath() throws Exception {
        var jar = deployed("client-shaded", ".jar").toString();
        var descriptor = Files.writeString(path("module-info.java"), "module example { requires dev.cetera.client; }");
        compile("-proc:none", "-p", jar, "-d", path("module").toString(), descriptor.toString(), source("PutAndWatch"));

        var output = java(
                "--enable-native-access=dev.cetera.client",
                "-p",
                jar + File.pathSeparator + path("module"),
                "-m",
                "example/example.PutAndWatch",
                endpoint);

        assertThat(output).containsExactly(CLIENT_OUTPUT);
    }

    @Test
    void shadedArtifactHasItsLicencesAndNoDependencyOrForeignClass() throws IOException {
        assertThat(Files.readString(deployed("client-shaded", ".pom")))
                .doesNotContain("<dependency>", "<parent>")
                .contains("<license>");
        assertThat(entries(deployed("client-shaded", ".jar")))
                .contains(
                        "/META-INF/NOTICE.txt", "/META-INF/licenses/THIRD-PARTY.txt", "/META-INF/licenses/protobuf.txt")
                .filteredOn(entry -> entry.matches(".*\\.class|/META-INF/(services|native)/.+"))
                .allMatch(entry -> entry.matches("/(META-INF/(services/|native/lib))?dev[/._]cetera[/._].*"));
    }

    /// The directory's name has a space, which is escaped in the URLs of class path resources.
    private static Path path(String name) {
        return workPath("packaged applications").resolve(name);
    }

    private static String source(String application) {
        return SOURCES.resolve("example/" + application + ".java").toString();
    }

    private static String classPath(String project) throws IOException {
        return path("classes")
                + File.pathSeparator
                + Files.readString(path(project + "/class-path")).strip();
    }

    private static String fatJar(String project) {
        return path(project + "/target/" + project + "-1.jar").toString();
    }

    /// Writes a project and returns its element in the aggregator. Without a build section it only selects jars.
    private static String module(String name, String dependencies, String sections) throws IOException {
        writePom(
                path(name),
                sections.contains("<build>") ? "jar" : "pom",
                "<dependencies>" + dependencies + "</dependencies>" + sections);
        return "<module>" + name + "</module>";
    }

    private static void writePom(Path directory, String packaging, String sections) throws IOException {
        var name = directory.getFileName().toString().replace(' ', '-');
        Files.writeString(
                Files.createDirectories(directory).resolve("pom.xml"), """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>example</groupId><artifactId>%s</artifactId><version>1</version><packaging>%s</packaging>
                  %s
                </project>
                """.formatted(name, packaging, sections));
    }

    private static String build(String application, String packager) throws IOException {
        var plugins = plugin(
                        "compiler",
                        "<release>17</release><includes><include>**/" + application + ".java</include></includes>")
                + plugin("resources", "")
                + plugin("surefire", "")
                + plugin("jar", "")
                + packager;
        return "<build><sourceDirectory>%s</sourceDirectory><plugins>%s</plugins></build>".formatted(SOURCES, plugins);
    }

    private static String plugin(String name, String configuration) throws IOException {
        return """
                <plugin>
                  <artifactId>maven-%s-plugin</artifactId><version>%s</version><configuration>%s</configuration>
                </plugin>
                """.formatted(name, pluginVersion(name), configuration);
    }

    private static String pluginVersion(String name) throws IOException {
        return fromRootPom("maven-" + name + "-plugin</artifactId>\\s*<version>([^<]+)");
    }

    private static String property(String name) throws IOException {
        return fromRootPom("<" + name + ">([^<]+)");
    }

    private static String cetera(String name, String extraXml) throws IOException {
        return dependency("dev.cetera", "cetera-" + name, property("version"), extraXml);
    }

    private static String jetcd(String version) {
        return dependency("io.etcd", "jetcd-core", version, "");
    }

    private static String dependency(String group, String artifact, String version, String extraXml) {
        return LibraryVersionsInteropTest.dependency(group, artifact, "<version>" + version + "</version>" + extraXml);
    }

    private static void compile(String... arguments) {
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .as("javac's exit code")
                .isZero();
    }

    /// Runs a JVM, expects success and returns the lines of both output streams.
    private static List<String> java(String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow"));
        command.addAll(List.of(arguments));
        return LibraryVersionsInteropTest.run(scope, command.toArray(String[]::new))
                .lines()
                .toList();
    }
}

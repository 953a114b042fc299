package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Tier;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The client works in applications that choose their own grpc-java and protobuf. The property `cetera.libraries`
/// replaces the tested combinations, as in `1.76.0/4.33.0,1.80.0/3.25.9`.
@Tag("release")
class LibraryVersionsInteropTest {
    private static final String OLDEST = "1.60.0/3.25.0";
    private static final Path ROOT = Path.of("..").toAbsolutePath();

    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<String> combinations() throws IOException {
        var pom = Files.readString(ROOT.resolve("pom.xml"));
        var newest = elements(pom, "grpc.version").getFirst() + "/"
                + elements(pom, "protobuf.version").getFirst();
        var defaults = Tier.runsAllVariants() ? OLDEST + "," + newest : OLDEST;
        return List.of(System.getProperty("cetera.libraries", defaults).split(",", -1));
    }

    @ParameterizedTest
    @MethodSource("combinations")
    @Tag("variants")
    void clientLinksAndRunsWithOtherGrpcAndProtobufVersions(String combination) throws Exception {
        var versions = combination.split("/", -1);
        var libraries = resolve(versions[0], versions[1]);
        assertThat(libraries.stream().map(jar -> jar.getFileName().toString()))
                .contains("grpc-netty-shaded-" + versions[0] + ".jar", "protobuf-java-" + versions[1] + ".jar");
        var ceteraClasses = new LinkedHashSet<Path>();
        for (var type : List.of(PutRequest.class, Refusal.class, Client.class)) {
            ceteraClasses.add(location(type));
        }
        var classPath = new ArrayList<>(ceteraClasses);
        classPath.addAll(libraries);

        // The BlockingV2Stub classes are known to need a recent grpc-stub.
        assertThat(Linkage.unresolvedReferences(
                        ceteraClasses, classPath, "(api|client)/(?!.*(BlockingV2Stub|Test)[.$]).*"))
                .isEmpty();

        var member = scope.closing(Member.create(scope.directory(), "a"));
        String tlsEndpoint;
        try (var port = LoopbackPorts.reserve()) {
            tlsEndpoint = "https://127.0.0.1:" + port.getLocalPort();
        }
        member.start(
                Program.underTest(), "--auto-tls", "--listen-client-urls=" + member.endpoint() + "," + tlsEndpoint);
        var reservedSocket = scope.closing(new Socket());
        reservedSocket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        var closedEndpoint = "127.0.0.1:" + reservedSocket.getLocalPort();
        classPath.add(location(LibraryVersionsApplication.class));
        var output = run(
                scope,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)),
                LibraryVersionsApplication.class.getName(),
                member.endpoint(),
                tlsEndpoint,
                closedEndpoint);

        // Standard error is included, so a warning about the generated code fails too.
        assertThat(output.lines())
                .containsExactly(
                        "watched green",
                        "over TLS green",
                        "dev.cetera.client.ConnectionException: " + closedEndpoint
                                + ": connection refused (no member is listening)");
        assertThat(member.logFrom(0)).doesNotContainIgnoringCase("gencode");
    }

    /// Returns the jars of an application that imports both BOMs. The exclusions are those of the client's POM.
    private List<Path> resolve(String grpc, String protobuf) throws IOException, InterruptedException {
        var exclusions = elements(Files.readString(ROOT.resolve("client/pom.xml")), "exclusions");
        var plugin = Pattern.compile("maven-dependency-plugin</artifactId>\\s*<version>([^<]+)")
                .matcher(Files.readString(ROOT.resolve("pom.xml")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        var bom = "<type>pom</type><scope>import</scope><version>%s</version>";
        var pom = Files.writeString(scope.directory().resolve("pom.xml"), """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>example</groupId><artifactId>application</artifactId><version>1</version>
                  <dependencyManagement><dependencies>%s</dependencies></dependencyManagement>
                  <dependencies>%s</dependencies>
                </project>
                """.formatted(
                dependency("io.grpc", "grpc-bom", bom.formatted(grpc))
                        + dependency("com.google.protobuf", "protobuf-bom", bom.formatted(protobuf)),
                dependency("com.google.protobuf", "protobuf-java", "")
                        + dependency(
                                "io.grpc", "grpc-protobuf", "<exclusions>" + exclusions.getFirst() + "</exclusions>")
                        + dependency("io.grpc", "grpc-stub", "<exclusions>" + exclusions.getFirst() + "</exclusions>")
                        + dependency(
                                "io.grpc",
                                "grpc-netty-shaded",
                                "<exclusions>" + exclusions.getLast() + "</exclusions>")));
        var listing = scope.directory().resolve("class-path");
        var _ = run(
                scope,
                "mvn",
                "-B",
                "-q",
                "-f",
                pom.toString(),
                "org.apache.maven.plugins:maven-dependency-plugin:" + plugin + ":build-classpath",
                "-Dmdep.outputFile=" + listing);
        return Stream.of(Files.readString(listing).strip().split(File.pathSeparator, -1))
                .map(Path::of)
                .toList();
    }

    static String dependency(String group, String artifact, String extraXml) {
        return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
                .formatted(group, artifact, extraXml);
    }

    private static List<String> elements(String xml, String name) {
        return Pattern.compile("(?s)<" + name + ">(.*?)</" + name + ">")
                .matcher(xml)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static Path location(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    static String run(TestScope scope, String... command) throws IOException, InterruptedException {
        var output = Files.createTempFile(scope.directory(), "output-", ".txt");
        var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().remove("JAVA_TOOL_OPTIONS");
        var process = builder.start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES))
                    .as("%s has ended", command[0])
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        var text = Files.readString(output);
        assertThat(process.exitValue()).as(text).isZero();
        return text;
    }
}

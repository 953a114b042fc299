package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Installs and deploys the artifacts from a copy of the sources, and runs the projects in `examples` against them.
///
/// Maven gets a local repository of its own, so no Cetera artifact reaches the user's. Its other entries are links to
/// the user's, which saves the downloads.
@Tag("interop")
@Tag("release")
@Order(4)
class ExamplesInteropTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final List<String> PUBLISHED = List.of(
            "api",
            "client",
            "client-shaded",
            "compat",
            "console",
            "ctl",
            "junit",
            "launcher",
            "proxy",
            "raft",
            "server",
            "spring-boot-starter",
            "state",
            "storage");

    /// The Javadoc of the other modules would add a third to the build. `-Dcetera.matrix=full` includes it.
    private static final List<String> DOCUMENTED = "full".equals(System.getProperty("cetera.matrix"))
            ? PUBLISHED
            : List.of("client", "client-shaded", "junit", "server", "spring-boot-starter");

    @RegisterExtension
    static final TestScope scope = new TestScope();

    @BeforeAll
    static void publish() throws Exception {
        var userRepository = System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository");
        linkEntries(Path.of(userRepository), workPath("local"), "dev");
        linkEntries(Path.of(userRepository, "dev"), workPath("local/dev"), "cetera");
        copySources(ROOT, workPath("sources"));
        for (var module : PUBLISHED) {
            if (!DOCUMENTED.contains(module)) {
                skipJavadoc(workPath("sources/" + module + "/pom.xml"));
            }
        }
        var _ = maven(
                workPath("sources"),
                Map.of(),
                "--threads=2",
                "--projects=!lab",
                "-Prelease",
                "-Dquick",
                "-Dmaven.test.skip",
                "-DaltDeploymentRepository=files::" + workPath("deployed").toUri(),
                "deploy");
        // The examples must not depend on it.
        Files.move(workPath("sources"), workPath("moved"));
    }

    @Test
    void everyDeployedJarHasSourcesJavadocAndAnEntryInTheBom() throws IOException {
        var expected = Stream.concat(PUBLISHED.stream(), Stream.of("bom", "parent"));
        assertThat(workPath("deployed/dev/cetera").toFile().list())
                .containsExactlyInAnyOrderElementsOf(
                        expected.map(name -> "cetera-" + name).toList());
        var bom = Files.readString(deployed("bom", ".pom"));
        assertThat(bom).doesNotContain("<parent>");
        for (var name : PUBLISHED) {
            assertThat(bom).contains("<artifactId>cetera-" + name + "</artifactId>");
            assertThat(Files.readString(deployed(name, ".pom"))).contains("<name>", "<description>");
            assertThat(entries(deployed(name, ".jar"))).contains("/META-INF/LICENSE");
            assertThat(entries(deployed(name, "-sources.jar"))).anyMatch(entry -> entry.endsWith(".java"));
        }
        for (var name : DOCUMENTED) {
            assertThat(entries(deployed(name, "-javadoc.jar")))
                    .anyMatch(entry -> entry.matches(".*/dev/cetera/.*/[A-Z]\\w+\\.html"));
        }
    }

    @Test
    void serviceDiscoveryFailsOverOnAnEmbeddedMember() throws Exception {
        var listing = workPath("class-path");
        var plugin = "org.apache.maven.plugins:maven-dependency-plugin:"
                + fromRootPom("maven-dependency-plugin</artifactId>\\s*<version>([^<]+)");

        var output = maven(
                example("service-discovery"),
                Map.of(),
                "compile",
                "exec:exec",
                plugin + ":build-classpath",
                "-Dmdep.outputFile=" + listing);

        assertThat(output)
                .containsSubsequence(
                        "instances [billing-1:8080, billing-2:8080], leader billing-1:8080",
                        "instances [billing-2:8080], leader billing-2:8080");
        // Outside the reactor, the server runs on the client's older protobuf.
        var classPath = Stream.of(Files.readString(listing).strip().split(File.pathSeparator, -1))
                .map(Path::of)
                .toList();
        var ceteraJars = classPath.stream().filter(jar -> jar.startsWith(workPath("local/dev/cetera")));
        assertThat(Linkage.unresolvedReferences(ceteraJars.collect(Collectors.toSet()), classPath, ".*"))
                .isEmpty();
    }

    @Test
    void junitTestsRunOnJava17WithAJdk25OrAnInstalledCetera() throws Exception {
        var project = example("junit-partition");
        var java17 = "-Djvm=" + ReferencePrograms.path("java-17", "java");

        // The extension finds the JDK 25 through JAVA_HOME.
        assertThat(maven(project, Map.of(), java17, "test", "-Dtest=PartitionTest"))
                .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");

        // The second run has the oldest supported major version of JUnit.
        var pom = project.resolve("pom.xml");
        var withJUnit5 =
                Files.readString(pom).replaceFirst("(junit-jupiter</artifactId>\\s*<version>)[^<]+", "$15.14.5");
        assertThat(withJUnit5).contains(">5.14.5<");
        Files.writeString(pom, withJUnit5);
        var cetera = Program.underTest();
        var installed = new HashMap<>(cetera.environment());
        installed.put("CETERA_HOME", ROOT.toString());
        assertThat(maven(project, installed, java17, "surefire:test", "-Dtest=JetcdTest"))
                .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    }

    @Test
    void springBootExampleBuildsAndPassesItsTest() throws Exception {
        var project = example("spring-boot");
        // The manual's application is compiled along, in a package that the example does not scan.
        var documented = DocumentedProjectsTest.firstBlock("spring-boot.md", "java");
        Files.writeString(
                Files.createDirectory(project.resolve("src/main/java/manual")).resolve("Application.java"),
                documented.replace("package example;", "package manual;"));

        assertThat(maven(project, Map.of(), "test")).contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    }

    @Nested
    @Execution(ExecutionMode.SAME_THREAD)
    class Packaging extends ClientPackaging {}

    /// Copies an example, and adds the root POM's profile with Error Prone to it.
    private static Path example(String name) throws IOException {
        var project = workPath(name);
        copySources(ROOT.resolve("examples").resolve(name), project);
        copySources(ROOT.resolve(".mvn"), project.resolve(".mvn"));
        var profile = fromRootPom("(?s)(<profile>\\s*<id>analysis</id>.*?</profile>)");
        for (var tool : List.of("errorprone.version", "nullaway.version")) {
            profile = profile.replace("${" + tool + "}", fromRootPom("<" + tool + ">([^<]+)"));
        }
        var pom = project.resolve("pom.xml");
        Files.writeString(
                pom, Files.readString(pom).replace("</project>", "<profiles>" + profile + "</profiles></project>"));
        return project;
    }

    private static void skipJavadoc(Path pom) throws IOException {
        var text = Files.readString(pom);
        var withProperties = text.contains("</properties>")
                ? text
                : text.replace("</project>", "<properties></properties></project>");
        Files.writeString(
                pom,
                withProperties.replace("</properties>", "<maven.javadoc.skip>true</maven.javadoc.skip></properties>"));
    }

    static String fromRootPom(String pattern) throws IOException {
        var matcher = Pattern.compile(pattern).matcher(Files.readString(ROOT.resolve("pom.xml")));
        return matcher.results().findFirst().orElseThrow().group(1);
    }

    static Path workPath(String name) {
        return scope.directory().resolve(name);
    }

    static Path deployed(String name, String suffix) throws IOException {
        try (var files = Files.walk(workPath("deployed/dev/cetera/cetera-" + name))) {
            return files.filter(file -> file.toString().matches(".*\\d" + Pattern.quote(suffix)))
                    .findAny()
                    .orElseThrow(() -> new AssertionError("cetera-" + name + " has no " + suffix));
        }
    }

    static List<String> entries(Path jar) throws IOException {
        try (var zip = FileSystems.newFileSystem(jar);
                var files = Files.walk(zip.getPath("/"))) {
            return files.map(Path::toString).toList();
        }
    }

    private static void linkEntries(Path from, Path to, String except) throws IOException {
        Files.createDirectories(to);
        if (Files.isDirectory(from)) {
            try (var entries = Files.newDirectoryStream(from, entry -> !entry.endsWith(except))) {
                for (var entry : entries) {
                    Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
                }
            }
        }
    }

    private static void copySources(Path from, Path to) throws IOException {
        Files.createDirectory(to);
        try (var entries = Files.newDirectoryStream(from)) {
            for (var entry : entries) {
                var name = entry.getFileName().toString();
                if (Files.isRegularFile(entry)) {
                    Files.copy(entry, to.resolve(name));
                } else if (Files.isDirectory(entry)
                        && !Set.of("target", "dist", ".git", "node_modules").contains(name)
                        && !name.endsWith(".etcd")) {
                    copySources(entry, to.resolve(name));
                }
            }
        }
    }

    /// Runs Maven on this JDK, expects success and returns the output.
    static String maven(Path project, Map<String, String> environment, String... arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("mvn", "-B", "-ntp", "-Dmaven.repo.local=" + workPath("local")));
        command.addAll(List.of(arguments));
        var log = Files.createTempFile(scope.directory(), "maven-", ".log");
        var builder = new ProcessBuilder(command)
                .directory(project.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(name -> name.matches("MAVEN_(PROJECT)?BASEDIR|CETERA_(JAVA_)?HOME"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment()
                .merge(
                        "MAVEN_OPTS",
                        "-XX:TieredStopAtLevel=1 -XX:+UseParallelGC",
                        (existing, added) -> existing + " " + added);
        builder.environment().putAll(environment);
        var process = builder.start();
        try {
            assertThat(process.waitFor(15, TimeUnit.MINUTES))
                    .as("Maven has ended")
                    .isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        var output = Files.readString(log);
        assertThat(process.exitValue()).as(output).isZero();
        return output;
    }
}

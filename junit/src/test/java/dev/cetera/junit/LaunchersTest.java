package dev.cetera.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Searches a file system of empty programs, none of which is run.
class LaunchersTest {
    private final Properties properties = new Properties();
    private final Map<String, String> environment = new HashMap<>();
    private final Path root;

    LaunchersTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void java25RunsMembersInProcessByDefault() throws IOException {
        properties.setProperty("java.home", root.resolve("own").toString());
        var java = createJdk("own", "25.0.1");

        assertThat(command(25, false)).isEmpty();
        assertThat(command(25, true)).startsWith(java).endsWith("dev.cetera.launcher.Main");
    }

    @Test
    void olderJavaPrefersAJdk25ToAnInstalledCetera() throws IOException {
        var unused = createJdk("usr/lib/jvm/a", "24.0.2");
        var packaged = createExecutable("usr/bin/cetera");
        assertThat(command(17, false)).containsExactly(packaged);

        var onPath = createExecutable("tools/cetera");
        environment.put("PATH", root.resolve("tools").toString());
        assertThat(command(17, false)).containsExactly(onPath);

        properties.setProperty("user.home", root.resolve("home").toString());
        var sdkmanJava = createJdk("home/.sdkman/candidates/java/26", "26");
        assertThat(command(24, false)).startsWith(sdkmanJava);
    }

    @Test
    void explicitHomeSettingsOverrideJdkSearch() throws IOException {
        var java = createJdk("chosen jdk", "25");
        environment.put("CETERA_JAVA_HOME", root.resolve("chosen jdk").toString());
        assertThat(command(25, false)).startsWith(java);

        var installed = createExecutable("archive/bin/cetera");
        environment.put("CETERA_HOME", root.resolve("overridden").toString());
        properties.setProperty("cetera.home", root.resolve("archive").toString());
        assertThat(command(25, false)).containsExactly(installed);
    }

    @Test
    void invalidHomeSettingFails() throws IOException {
        var unused = createJdk("old", "1.8.0_402");
        environment.put("CETERA_JAVA_HOME", root.resolve("old").toString());
        assertThatIllegalStateException()
                .isThrownBy(() -> command(25, false))
                .withMessageEndingWith("old, which is not a JDK 25 or later");

        environment.put("CETERA_HOME", root.toString());
        assertThatIllegalStateException()
                .isThrownBy(() -> command(25, false))
                .withMessageEndingWith("which has no executable bin/cetera");
    }

    @Test
    void errorNamesSettingsWhenNoJdkOrCeteraIsFound() throws IOException {
        var unused = createJdk("usr/lib/jvm/java-21", "21.0.4");

        assertThatIllegalStateException()
                .isThrownBy(() -> command(21, false))
                .withMessageContainingAll(
                        "needs Java 25, this is Java 21", "CETERA_JAVA_HOME", "CETERA_HOME", "/usr/lib/jvm");
    }

    private List<String> command(int javaRelease, boolean childProcesses) throws IOException {
        return new Launchers(javaRelease, properties, environment, root)
                .command(childProcesses, Files.createTempDirectory(root, "cluster"));
    }

    /// Returns the JDK's `java`.
    private String createJdk(String home, String version) throws IOException {
        var java = createExecutable(home + "/bin/java");
        Files.writeString(root.resolve(home + "/release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
        return java;
    }

    private String createExecutable(String path) throws IOException {
        var file = root.resolve(path);
        Files.createDirectories(file.getParent());
        var executable = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
        return Files.createFile(file, executable).toString();
    }
}

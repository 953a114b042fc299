package dev.cetera.lab.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What the launcher scripts, such as `bin/cetera`, do before they start Java.
class ScriptsTest {
    private static final Instant BUILD_TIME = Instant.parse("2020-01-01T00:00:00Z");

    @TempDir
    private Path root;

    @BeforeEach
    void createBuiltModule() throws IOException {
        Files.createDirectories(root.resolve("bin"));
        for (var script : new String[] {"bin/lib.sh", "bin/jvm.sh", "bin/install.sh"}) {
            Files.copy(Program.repository().resolve(script), root.resolve(script));
        }
        for (var file :
                new String[] {"pom.xml", "launcher/pom.xml", "launcher/src/main/A.java", "launcher/target/.built"}) {
            Files.createDirectories(root.resolve(file).getParent());
            Files.createFile(root.resolve(file));
        }
        for (var source :
                new String[] {"pom.xml", "launcher/pom.xml", "launcher/src/main", "launcher/src/main/A.java"}) {
            Files.setLastModifiedTime(root.resolve(source), FileTime.from(BUILD_TIME.minusSeconds(1)));
        }
        Files.setLastModifiedTime(root.resolve("launcher/target/.built"), FileTime.from(BUILD_TIME));
    }

    @Test
    void changedSourceIsDetectedFromAnyWorkingDirectory() throws Exception {
        assertThat(isUpToDate("/")).isTrue();
        Files.setLastModifiedTime(root.resolve("launcher/src/main/A.java"), FileTime.from(BUILD_TIME.plusSeconds(1)));
        assertThat(isUpToDate("/")).isFalse();
        assertThat(isUpToDate(root.toString())).isFalse();
    }

    @Test
    void commandDoesNotRunWhenAotTrainingIsInterrupted() throws Exception {
        // Like a JVM, the training run handles the signal and exits with a code.
        assertThat(run("""
                cache_for=x
                rehearse_launcher() { bash -c 'trap "exit 130" INT; kill -INT 0; sleep 1'; }
                rehearse_unless_done launcher
                echo carried out
                """)).doesNotContain("carried out").endsWith("exit 130");
        assertThat(root.resolve("launcher/target/cetera-launcher.rehearsed")).doesNotExist();
    }

    @Test
    void programStartsWhenTheAotMarkerCannotBeWritten() throws Exception {
        assertThat(run("""
                cache_for=x
                rehearse_launcher() { false; }
                printf() { return 1; }
                rehearse_unless_done launcher
                """)).endsWith("exit 0");
    }

    @Test
    void systemdServiceUsesTheLastBuildWithoutRebuilding() throws Exception {
        Files.setLastModifiedTime(root.resolve("launcher/src/main/A.java"), FileTime.from(BUILD_TIME.plusSeconds(1)));
        assertThat(run("""
                maven() { false; }
                export NOTIFY_SOCKET=/x
                build launcher
                """)).endsWith("exit 0");
    }

    @Test
    void userWithoutWriteAccessUsesTheLastBuild() throws Exception {
        Files.setLastModifiedTime(root.resolve("launcher/src/main/A.java"), FileTime.from(BUILD_TIME.plusSeconds(1)));
        // Without its privileges root may not write there either.
        assertThat(run("""
                chmod a-w launcher/target
                lesser=
                [ "$(id -u)" != 0 ] || lesser='setpriv --bounding-set=-all'
                $lesser bash -c 'set -eu; . bin/lib.sh; maven() { false; }; build launcher'
                """)).endsWith("exit 0");
    }

    @Test
    void buildProceedsWhenFlockFails() throws Exception {
        assertThat(run("""
                flock() { return 65; }
                alone echo built
                """)).contains("built\n").endsWith("exit 0");
    }

    @Test
    void findJdkResolvesSymlinksInJavaHome() throws Exception {
        assertThat(run("""
                mkdir -p jdk/bin
                touch jdk/bin/javac
                chmod +x jdk/bin/javac
                echo 'JAVA_VERSION="99"' >jdk/release
                ln -s jdk link
                JAVA_HOME=$root/link
                find_jdk
                [ "$JAVA_HOME" = "$root/jdk" ]
                """)).isEqualTo("exit 0");
    }

    @Test
    void aMissingJdkIsInstalledFromCondaForgeWhenAptHasNone() throws Exception {
        assertThat(run("""
                need_jdk=99 cache_dir=$root/cache
                apt-get() { [ "$1" = update ]; }
                micromamba() {
                  [ "${*: -3}" = "-c conda-forge openjdk=99" ]
                  mkdir -p "$5/lib/jvm/bin"
                  install /dev/null "$5/lib/jvm/bin/javac"
                  echo 'JAVA_VERSION="99"' >"$5/lib/jvm/release"
                }
                find_jdk
                [ "$JAVA_HOME" = "$root/cache/jdk-99/lib/jvm" ]
                """)).endsWith("exit 0");
    }

    @Test
    void failedJdkInstallReportsTheRequiredVersion() throws Exception {
        assertThat(run("""
                need_jdk=99 cache_dir=$root/cache
                apt-get() { false; }
                micromamba() { mkdir -p "$5" && false; }
                find_jdk
                """)).contains("Cetera needs a JDK 99").endsWith("exit 1");
        assertThat(root.resolve("cache/jdk-99")).doesNotExist();
    }

    /// Puts a Maven of `$version` on the `PATH`. Its download is an archive with a Maven that prints `fetched`.
    private static final String FAKE_MAVEN = """
            . bin/install.sh
            mkdir -p path old/conf "apache-maven-$maven_version"/{bin,conf}
            echo mirror >old/conf/settings.xml
            echo 'echo fetched' >"apache-maven-$maven_version/bin/mvn"
            archive=$root/apache-maven-$maven_version-bin.tar.gz
            echo "if [ \\$2 = --version ]; then echo 'Maven home: $root/old'; echo 'Apache Maven $version'
              else cp $archive .; fi" >path/mvn
            chmod +x path/mvn apache-maven-*/bin/mvn
            tar -czf "$archive" "apache-maven-$maven_version"
            PATH=$root/path:$PATH
            """;

    @ParameterizedTest
    @CsvSource({"3.8.7, true", "3.9.16, true", "3.10.0, false", "3.11.2, false", "4.0.0, false"})
    void onlyAnOlderMavenFetchesTheRequiredOne(String version, boolean fetches) throws Exception {
        assertThat(run("version=" + version + "\n" + FAKE_MAVEN + """
                        maven_sha512=$(sha512sum <"$archive" | cut -d ' ' -f 1)
                        find_maven "$root/cache"
                        rm "$archive"
                        find_maven "$root/cache"
                        mvn --batch-mode --version
                        """))
                .endsWith((fetches ? "fetched" : "Apache Maven " + version) + "\nexit 0");
    }

    @Test
    void theFetchedMavenHasTheSettingsOfTheOlderOne() throws Exception {
        assertThat(run("version=3.9.9\n" + FAKE_MAVEN + """
                        maven_sha512=$(sha512sum <"$archive" | cut -d ' ' -f 1)
                        find_maven "$root/cache"
                        cat cache/*/conf/settings.xml
                        """)).endsWith("mirror\nexit 0");
    }

    @Test
    void aMavenWithAnotherHashIsNotInstalled() throws Exception {
        assertThat(run("version=3.9.9\n" + FAKE_MAVEN + "find_maven \"$root/cache\""))
                .contains("has a wrong SHA-512")
                .endsWith("exit 1");
        assertThat(root.resolve("cache")).isEmptyDirectory();
    }

    private static final String FAKE_APT = """
            . bin/install.sh
            id() { echo 0; }
            apt-get() {
              echo "$1 ${2:-}" >>calls
              [ "${2:-}" != --simulate ] || printf 'Inst libtool (1)\\nInst tool (2)\\nConf tool (2)\\n'
            }
            """;

    @Test
    void aptNamesEveryPackageBeforeItInstalls() throws Exception {
        assertThat(run(FAKE_APT + "apt_install tool"))
                .contains("CETERA_APT=never forbids this", "about to install with apt: libtool tool\n")
                .endsWith("exit 0");
        assertThat(root.resolve("calls")).content().endsWith("install -y\n");
    }

    @Test
    void ceteraAptNeverOnlyPrintsTheAptCommand() throws Exception {
        assertThat(run(FAKE_APT + "CETERA_APT=never install_missing no-such-tool"))
                .contains("sudo apt-get install no-such-tool")
                .endsWith("exit 1");
        assertThat(root.resolve("calls")).doesNotExist();
    }

    private boolean isUpToDate(String workingDirectory) throws IOException, InterruptedException {
        return run(workingDirectory, "up_to_date launcher").equals("exit 0");
    }

    @Test
    void aServerReadsItsFlagsAsUtf8WhateverTheLocaleIs() throws Exception {
        Files.copy(Program.repository().resolve("bin/cetera"), root.resolve("bin/cetera"));
        assertThat(run("""
                mkdir -p jdk/bin
                touch jdk/bin/javac launcher/target/cetera-launcher.jar
                echo 'echo "$LC_ALL"' >jdk/bin/java
                chmod +x jdk/bin/*
                echo 'JAVA_VERSION="99"' >jdk/release
                LC_ALL=C JAVA_HOME=$root/jdk CETERA_BUILD=never bash bin/cetera
                """)).isEqualTo("C.UTF-8\nexit 0");
    }

    /// Installs the launchers with a JDK whose `java` prints its arguments.
    private void withPrintingJdk(int major) throws IOException, InterruptedException {
        for (var script : new String[] {"bin/cetera", "bin/ceteractl", "bin/lab"}) {
            Files.copy(Program.repository().resolve(script), root.resolve(script));
        }
        assertThat(run("""
                mkdir -p jdk/bin {ctl,lab}/target
                for m in launcher ctl lab; do touch $m/target/cetera-$m.jar; done
                echo 'echo "$@"' | tee jdk/bin/javac >jdk/bin/java
                chmod +x jdk/bin/*
                echo 'JAVA_VERSION="%d"' >jdk/release
                """.formatted(major))).isEqualTo("exit 0");
    }

    private String launch(String variables, String launcher) throws IOException, InterruptedException {
        return run("unset CETERA_JAVA_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; " + variables
                + " JAVA_HOME=$root/jdk CETERA_BUILD=never bash bin/" + launcher);
    }

    @Test
    void userGcOptionFromAnyVariableReplacesTheDefaultGc() throws Exception {
        withPrintingJdk(25);
        Files.writeString(root.resolve("options"), "-Xmx1g\n\"-XX:+UseZGC\"\n");
        for (var launcher : new String[] {"cetera", "ceteractl", "lab sim"}) {
            for (var assignment : new String[] {
                "JAVA_TOOL_OPTIONS='-Dx=y -XX:+UseZGC'",
                "JDK_JAVA_OPTIONS=-XX:+UseZGC",
                "_JAVA_OPTIONS=-XX:+UseZGC",
                "CETERA_JAVA_OPTS=-XX:+UseZGC",
                "JDK_JAVA_OPTIONS=@options",
                "JAVA_TOOL_OPTIONS=-XX:VMOptionsFile=options"
            }) {
                assertThat(launch(assignment, launcher))
                        .as("%s %s", assignment, launcher)
                        .contains("-XX:+UseZGC")
                        .doesNotContain("G1", "cetera.gc.interval", "UseSerialGC", "UseParallelGC")
                        .endsWith("exit 0");
            }
        }
    }

    @Test
    void heapDefaultsDoNotConflictWithTheUsersOptions() throws Exception {
        withPrintingJdk(25);
        assertThat(launch("CETERA_JAVA_OPTS=-XX:MinHeapFreeRatio=60", "cetera"))
                .containsSubsequence("MaxHeapFreeRatio=55", "MaxHeapFreeRatio=70");
        assertThat(launch("CETERA_JAVA_OPTS=-XX:-ExplicitGCInvokesConcurrent", "cetera"))
                .containsSubsequence("cetera.gc.interval=120", "cetera.gc.interval=0");
    }

    @Test
    void g1KeepsItsTuningWhenTheUserSelectsItOrNoCollector() throws Exception {
        withPrintingJdk(25);
        for (var option : new String[] {"-XX:+UseG1GC", "-XX:+UseMaximumCompactionOnSystemGC"}) {
            assertThat(launch("JAVA_TOOL_OPTIONS=" + option, "cetera"))
                    .contains("-XX:+UseG1GC", "-XX:G1HeapRegionSize=1m", "-XX:FreqInlineSize=100");
        }
    }

    @Test
    void untestedJdkGetsNoTuningFlags() throws Exception {
        withPrintingJdk(99);
        assertThat(launch("", "cetera") + launch("", "lab compare"))
                .contains("-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError")
                .doesNotContain("Experimental", "-XX:G1", "FreqInlineSize", "CompactObjectHeaders", "TrimNative");
    }

    @ParameterizedTest
    @ValueSource(ints = {25, 26, 27})
    void triedJdkGetsTheTuningAndAnAotCache(int major) throws Exception {
        withPrintingJdk(major);
        assertThat(run("""
                unset CETERA_BUILD NOTIFY_SOCKET
                JAVA_HOME=$root/jdk
                rehearse_launcher() { touch launcher/target/cetera-launcher.aot; }
                jvm_options launcher
                use_cache launcher
                echo "${jvm[*]}"
                """)).contains("-XX:G1HeapRegionSize=1m", "-XX:AOTCache=", "-XX:Tier2InvokeNotifyFreqLog=15");
    }

    @ParameterizedTest
    @ValueSource(strings = {"launcher", "ctl", "lab"})
    void theRunningJdkAcceptsAllOptionsWithoutAWarning(String module) throws Exception {
        assertThat(run("""
                unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
                JAVA_HOME='%s' module=%s
                jvm_options $module
                if is_tried_jdk; then add_cache $module pom.xml; fi
                if [ $module = launcher ]; then default_heap; fi
                "$JAVA_HOME/bin/java" "${jvm[@]}" -XX:-IgnoreUnrecognizedVMOptions --version
                """.formatted(System.getProperty("java.home"), module)))
                .doesNotContainIgnoringCase("warning")
                .endsWith("exit 0");
    }

    @Test
    void onlyFrequentCommandsWithPlainOutputGetTheSmallCache() throws Exception {
        assertThat(run("""
                unset ETCDCTL_API ETCDCTL_WRITE_OUT
                show() { select_cache "$@"; printf '%s ' "$cache"; }
                show ctl --endpoints=a endpoint health
                show ctl get key
                show ctl get key -w json
                show ctl snapshot save file
                ETCDCTL_API=2 show ctl get key
                show launcher --name get
                show launcher --version
                """)).isEqualTo("ctl-small ctl-small ctl ctl ctl launcher launcher-small exit 0");
    }

    @Test
    void aotTrainingRunsOnceAndIgnoresTheUsersGcOption() throws Exception {
        withPrintingJdk(25);
        var output = run("""
                export JAVA_HOME=$root/jdk
                unset CETERA_BUILD NOTIFY_SOCKET
                for gc in Z Serial; do
                  CETERA_JAVA_OPTS= JAVA_TOOL_OPTIONS=-XX:+Use${gc}GC bash -c '. bin/lib.sh
                    rehearse_launcher() { echo "trained with [$(printenv JAVA_TOOL_OPTIONS)]"; }
                    jvm_options launcher; use_cache launcher; echo "then $(printenv JAVA_TOOL_OPTIONS)"'
                done
                """);
        assertThat(output).containsOnlyOnce("trained with").contains("trained with []", "then -XX:+UseZGC");
    }

    private String run(String commands) throws IOException, InterruptedException {
        return run(root.toString(), commands);
    }

    /// Runs commands as a script that has sourced `lib.sh`.
    ///
    /// @return their output and exit code
    private String run(String workingDirectory, String commands) throws IOException, InterruptedException {
        // SIGINT stays within the new session and is not ignored, however the tests were started.
        var shell = new ProcessBuilder(
                        "env",
                        "--default-signal=INT",
                        "setsid",
                        "--wait",
                        "bash",
                        "-c",
                        "set -eu; . '" + root + "/bin/lib.sh'\n" + commands)
                .directory(new File(workingDirectory))
                .redirectErrorStream(true)
                .start();
        var output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return output + "exit " + shell.waitFor();
    }
}

package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.version.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The archive, unpacked into a read-only directory whose path has a space, and run by a user without privileges or a
/// writable `/tmp`.
@Tag("interop")
@Tag("release")
@Order(1)
class ArchiveInteropTest {
    private static final String HOME = "/opt/read only/cetera";
    private static final String AS_NOBODY = "cd /srv/work; exec setpriv --reuid=nobody --regid=nogroup --clear-groups"
            + " env PATH='" + HOME + "/bin:/usr/bin' bash -euc \"$1\"";

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Sandbox sandbox;

    @BeforeAll
    static void unpack() throws Exception {
        sandbox = SCOPE.closing(new Sandbox(SCOPE.directory()));
        sandbox.run("""
                mkdir -p "${2%/*}"
                tar -C "${2%/*}" -xf "$1"
                mv "${2%/*}"/* "$2"
                mount --bind -o ro "$2" "$2"
                mount -o remount,ro /tmp
                install -d -o nobody /srv/work
                if java -version; then false; fi
                """, Packages.inSandbox(".tar.gz"), HOME);
    }

    /// A test that fails must not leave a member on the ports of the next one.
    @AfterEach
    void endMembers() throws Exception {
        sandbox.killJobs();
    }

    private static String asNobody(String script) throws Exception {
        return sandbox.run(AS_NOBODY, script);
    }

    @Test
    void relocatedArchiveStartsFromItsAotCaches() throws Exception {
        var log = "_JAVA_OPTIONS=-Xlog:class+load:file=";
        var member = sandbox.start(AS_NOBODY, log + "server.log exec cetera --data-dir plain");
        sandbox.awaitHealthy(member, "http://127.0.0.1:2379/health");
        assertThat(asNobody("ceteractl put grüße hello; " + log + "ctl.log ceteractl get grüße"))
                .isEqualTo("OK\ngrüße\nhello");
        assertThat(asNobody("curl -s http://127.0.0.1:2379/version")).contains(Releases.NEWEST.text());
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/maps")))
                .contains("libnetty_transport_native_epoll");
        member.terminate();

        assertThat(asNobody("grep -h 'dev.cetera.*Main ' server.log ctl.log"))
                .contains("dev.cetera.launcher.Main source: shared objects file")
                .contains("dev.cetera.ctl.Main source: shared objects file");
    }

    @Test
    void theManualsStepsInstallAnotherBuildBesideARunningMember() throws Exception {
        var manual = Files.readString(Program.repository().resolve("docs/install.md"));
        var steps = manual.split("## Archive\n", -1)[1].split("```", -1)[1].replaceFirst(
                "sh\n", "cd /packages; umask 077\n");
        sandbox.run(steps);
        var member = sandbox.start(AS_NOBODY, "exec /opt/cetera/bin/cetera --data-dir upgraded");
        sandbox.awaitHealthy(member, "http://127.0.0.1:2379/health");
        var firstBuild = sandbox.run("readlink /opt/cetera");

        sandbox.run(steps);

        assertThat(sandbox.run("readlink /opt/cetera")).isNotEqualTo(firstBuild);
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/maps")))
                .contains(firstBuild + "/runtime/")
                .doesNotContainPattern("/opt/.*deleted");
        assertThat(asNobody("/opt/cetera/bin/ceteractl put key value")).isEqualTo("OK");
        member.terminate();
    }

    @Test
    void theServiceUserStartsAfterOneStartAsRoot() throws Exception {
        asNobody("ceteractl ca init service.pem");
        var start =
                "exec cetera --data-dir service --autopilot --snapshot-count=2 --listen-metrics-urls=http://127.0.0.1:2381";
        var ctl = "ceteractl --cluster-ca service.pem ";
        var first = sandbox.start(
                AS_NOBODY,
                start + " --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379"
                        + " --initial-advertise-peer-urls=https://localhost:2380 --initial-cluster=default=https://localhost:2380");
        sandbox.awaitHealthy(first, "http://127.0.0.1:2381/health");
        first.terminate();

        start += " --cluster-ca service.pem";
        var asRoot = sandbox.start("cd /srv/work; PATH=\"$1/bin:$PATH\"; " + start, HOME);
        sandbox.awaitHealthy(asRoot, "http://127.0.0.1:2381/health");
        asNobody("for i in 1 2 3; do " + ctl + "put key $i; done; " + ctl + "compaction 4 --physical; " + ctl
                + "defrag");
        asRoot.terminate();
        assertThat(sandbox.run("find /srv/work/service -user root")).isEmpty();

        var service = sandbox.start(AS_NOBODY, start);
        sandbox.awaitHealthy(service, "http://127.0.0.1:2381/health");
        assertThat(asNobody(ctl + "get key")).isEqualTo("key\n3");
        service.terminate();
    }

    /// Machine code in a cache is specific to the CPU that trained it. The JVM is asked without the launcher, whose
    /// options would make it skip such code.
    @ParameterizedTest
    @CsvSource({"launcher, -XX:+UseCompactObjectHeaders", "ctl, -XX:+UseSerialGC", "ctl-small, -XX:+UseSerialGC"})
    void aotCachesHoldNoMachineCode(String module, String option) throws Exception {
        assertThat(sandbox.run("""
                home=$1
                . "$home/lib/installed.sh"
                class_path "${2%-small}"
                "$home/runtime/bin/java" -XX:AOTMode=on "-XX:AOTCache=$home/lib/$2.aot" "$3" -cp "$class_path" \
                  --enable-native-access=ALL-UNNAMED -Xlog:aot+codecache+init --version
                """, HOME, module, option)).contains("AOT Code Cache is empty");
    }

    @Test
    void etcdAliasesPresentTheNewestRelease() throws Exception {
        var newest = Releases.NEWEST.text();
        assertThat(asNobody("etcd --version"))
                .startsWith("etcd Version: " + newest)
                .containsPattern("\nCetera Version: \\d+\\.\\d+\\.\\d+\\S*$");
        assertThat(asNobody("ln -s \"$(command -v ceteractl)\" etcdutl; ./etcdutl version"))
                .startsWith("etcdutl version: " + newest);
        assertThat(asNobody("ln -s \"$(command -v etcdctl)\" alias; ./alias version"))
                .startsWith("etcdctl version: " + newest);

        var member = sandbox.start(AS_NOBODY, "exec etcd --data-dir first");
        sandbox.awaitHealthy(member, "http://127.0.0.1:2379/readyz");
        var process = Path.of("/proc/" + member.server().pid());
        assertThat(Files.readString(process.resolve("comm"))).isEqualTo("etcd\n");
        assertThat(Files.readString(process.resolve("cmdline"))).startsWith(HOME + "/bin/etcd\0");
        assertThat(asNobody("etcdctl put key value; etcdctl snapshot save backup.db; etcdctl endpoint status -w table"))
                .contains(newest, "STORAGE VERSION");
        member.terminate();

        var restored =
                sandbox.start(AS_NOBODY, "etcdutl snapshot restore backup.db --data-dir new; exec etcd --data-dir new");
        sandbox.awaitHealthy(restored, "http://127.0.0.1:2379/readyz");
        assertThat(asNobody("etcdctl get key")).isEqualTo("key\nvalue");
        restored.terminate();
    }

    @Test
    void bundledRuntimeHasTheModulesForTlsPprofAndDns() throws Exception {
        new TestCa(SCOPE.directory(), "ca").sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        sandbox.run("install -o nobody /shared/{ca.pem,member.pem,member.key} /srv/work");
        sandbox.run("mkdir /srv/work/tmp; mount -t tmpfs -o noexec tmp /srv/work/tmp");
        var member = sandbox.start(AS_NOBODY, """
                CETERA_JAVA_OPTS=-Djava.io.tmpdir=tmp exec cetera --data-dir tls --enable-pprof \
                  --cert-file member.pem --key-file member.key --listen-metrics-urls http://127.0.0.1:2381 \
                  --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 \
                  --peer-auto-tls --listen-peer-urls https://127.0.0.1:2380 \
                  --initial-advertise-peer-urls https://127.0.0.1:2380 --initial-cluster default=https://127.0.0.1:2380
                """);
        sandbox.awaitHealthy(member, "http://127.0.0.1:2381/health");
        var put = "ceteractl --endpoints https://127.0.0.1:2379 --dial-timeout 30s --command-timeout 30s put key value";
        assertThat(asNobody("SSL_CERT_FILE=ca.pem " + put)).isEqualTo("OK");
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/maps")))
                .contains("runtime/lib/libamazonCorrettoCryptoProvider.so");
        var pprof = "curl -fsS --cacert ca.pem https://127.0.0.1:2379/debug/pprof/";
        assertThat(asNobody(pprof + "profile?seconds=1 -o cpu.jfr; head -c 3 cpu.jfr"))
                .isEqualTo("FLR");
        assertThat(asNobody(pprof + "heap")).contains("java.lang.String");
        member.terminate();
        assertThat(asNobody("ceteractl ca init cluster.pem")).contains("Created CA");

        assertThat(sandbox.run("cat \"$1/runtime/release\"", HOME))
                .contains("jdk.naming.dns")
                .doesNotContain("java.desktop");
    }

    @Test
    void checksumsAndSbomMatchTheFiles() throws Exception {
        sandbox.run(
                "cd /packages; sha256sum --check --strict SHA256SUMS; cmp \"$1/sbom.cdx.json\" *linux-a??64.cdx.json",
                HOME);
        var sbomChecksums = sandbox.run("""
                jq -r '.components[] | select(.hashes) | "\\(.hashes[0].content)  \\(.properties[0].value)"' "$1/sbom.cdx.json"
                """, HOME);
        assertThat(sbomChecksums.lines())
                .containsExactlyInAnyOrderElementsOf(sandbox.run("cd \"$1\"; sha256sum lib/jars/*", HOME)
                        .lines()
                        .toList());
        assertThat(sandbox.run(
                        "cd \"$1\"; cat licenses/THIRD-PARTY.txt; ls licenses runtime/legal/java.base share/*/* share/doc/cetera/docs",
                        HOME))
                .contains(
                        "com.google.protobuf:protobuf-java:",
                        "software.amazon.cryptools:AmazonCorrettoCryptoProvider:",
                        "BSD-3-Clause.txt",
                        "ASSEMBLY_EXCEPTION",
                        "_etcdutl",
                        "getting-started.md",
                        "share/monitoring/alerts.yaml",
                        "share/monitoring/dashboard.json",
                        "ceteractl.fish");
    }

    @Test
    void theLicencesOfTheNativeLibraryAreShipped() throws Exception {
        assertThat(sandbox.run("cd \"$1\"/licenses/aws-lc; cat ISC.txt MIT.txt OpenSSL.txt SSLeay*.txt", HOME))
                .contains("Google Inc.", "fiat-crypto", "The OpenSSL Project", "Eric Young")
                .doesNotContain("Consortium", "<year>");
    }

    @Test
    void theManualLinksOnlyToItsOwnFiles() throws Exception {
        var links = sandbox.run("""
                cd "$1/share/doc/cetera"
                grep -roP --include='*.md' '[]][(]\\K[\\w./-]+(?=[#)])' . | while IFS=: read -r page target; do
                  if [ -e "${page%/*}/$target" ]; then echo found; else echo "$page: $target"; fi
                done
                """, HOME);

        assertThat(links.lines().distinct()).containsExactly("found");
    }

    @Test
    void theNoticeListsTheGroupOfEveryLibrary() throws Exception {
        var groups = sandbox.run("""
                jq -r '.components[] | select(.type == "library" and .group != "dev.cetera") | .group' "$1/sbom.cdx.json"
                """, HOME);
        assertThat(groups.lines()).hasSizeGreaterThan(50);
        assertThat(sandbox.run("cat \"$1/NOTICE\"", HOME).split("[\\s(),:]+", -1))
                .containsAll(groups.lines().toList());
    }

    @Test
    void archiveHasNoBuildMachinePathsOwnersOrTimes() throws Exception {
        assertThat(sandbox.run(
                        "grep -rlF -e \"$2/\" -e \"$3\" \"$1\" || [ $? = 1 ]; find \"$1\" -name cacerts -o -xtype l",
                        HOME,
                        Program.repository().toString(),
                        System.getProperty("java.home")))
                .isEmpty();
        assertThat(sandbox.run(
                        "tar --full-time --numeric-owner -tvf \"$1\" | awk '{ print $2, $4, $5 }' | sort -u",
                        Packages.inSandbox(".tar.gz")))
                .startsWith("0/0 ")
                .hasLineCount(1);
    }
}

package dev.cetera.ctl.command.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import dev.cetera.x509.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which settings keep a unit from going back to each real etcd.
@Tag("interop")
class RestrictionCheckInteropTest {
    private static final Map<Integer, EtcdProgram> PROGRAMS = new HashMap<>();

    private static synchronized EtcdProgram etcd(int minor) throws Exception {
        var program = PROGRAMS.get(minor);
        if (program == null) {
            var install = new ProcessBuilder("../bin/reference", "etcd-3." + minor)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            var directory = new String(install.getInputStream().readAllBytes(), UTF_8).strip();
            assertThat(install.waitFor()).isZero();
            program = EtcdProgram.at(Path.of(directory, "etcd"));
            PROGRAMS.put(minor, program);
        }
        return program;
    }

    private static void writeCrls(Path dir) throws Exception {
        var key = KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate();
        var der = new X509v2CRLBuilder(new X500Name("CN=ca"), Date.from(Instant.EPOCH))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key))
                .getEncoded();
        var pem = new Pem("X509 CRL", der).text();
        Files.write(dir.resolve("one.der"), der);
        Files.write(dir.resolve("two.der"), Bytes.concat(der, der));
        Files.writeString(dir.resolve("one.pem"), pem);
        Files.writeString(dir.resolve("two.pem"), pem + pem);
    }

    /// @param settings a configuration file in braces, or else flags and variables
    /// @param refused the minor releases that are refused, of 3.2 to 3.7
    /// @param message a part of the objection to the last of these
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ETCD_CLIENT_CERT_ALLOWED_CN=a                      | 234567 | set client-transport-security.allowed-cn
            --client-cert-allowed-cn a                         | 234567 | does not start with --client-cert-allowed-cn
            {client-cert-allowed-cn: a}                        | 234567 | ignores client-cert-allowed-cn
            {client-transport-security: {allowed-cn: [a]}}     | 234    | has no such restriction
            {peer-transport-security: {allowed-hostname: [a]}} | 234    | set --peer-cert-allowed-hostname
            {peer-cert-allowed-cn: a, peer-transport-security: {allowed-cn: [a]}} | 234    | set --peer-cert-allowed-cn
            {peer-cert-allowed-cn: b, peer-transport-security: {allowed-cn: [a]}} | 234567 | ignores peer-cert-allowed-cn
            ETCD_PEER_CERT_ALLOWED_CN=a                        | 2      | ignores ETCD_PEER_CERT_ALLOWED_CN
            ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=a                | 23     | ignores ETCD_CLIENT_CERT_ALLOWED_HOSTNAME
            ETCD_CLUSTER_CA=cluster.pem                        | 234567 | certificate files
            {client-crl-file: a}                               | 234567 | set --client-crl-file
            --cert-file a ETCD_CLIENT_CRL_FILE=a               | 23     | set --client-cert-auth
            --peer-cert-file a --peer-crl-file a --peer-client-cert-auth --name a | 2 | does not start
            ETCD_CLIENT_CRL_FILE=one.der                       | 2      | ignores ETCD_CLIENT_CRL_FILE
            ETCD_CLIENT_CRL_FILE=one.pem                       | 267    | is in DER
            ETCD_PEER_CRL_FILE=two.pem                         | 234567 | at most the first list
            ETCD_PEER_CRL_FILE=two.der                         | 234567 | at most the first list
            --cert-file a ETCD_CA_FILE=a                       | 4567   | set --trusted-ca-file
            {peer-transport-security: {cert-file: a, ca-file: a}} | 4567 | set peer-transport-security.trusted-ca-file
            ETCD_HOST_WHITELIST=a                              | 23     | ignores ETCD_HOST_WHITELIST
            {enable-grpc-gateway: false}                       | 23     | ignores enable-grpc-gateway
            {tls-min-version: TLS1.3}                          | 234    | ignores tls-min-version
            {cipher-suites: [a]}                               | 2      | ignores cipher-suites
            --cert-file a --trusted-ca-file a --client-cert-auth ETCD_CA_FILE=a | '' | ''
            ETCD_CA_FILE=a ETCD_HOST_WHITELIST=* ETCD_TLS_MIN_VERSION=TLS1.2 ETCD_LEADER_PRIORITY=1 | '' | ''
            {client-crl-file: , enable-grpc-gateway: true, peer-transport-security: {allowed-cn: []}} | '' | ''
            """)
    void aSettingIsRefusedWhereEtcdWouldNotEnforceIt(String settings, String refused, String message, @TempDir Path dir)
            throws Exception {
        writeCrls(dir);
        var arguments = new ArrayList<String>();
        var variables = new HashMap<String, String>();
        if (settings.startsWith("{")) {
            Files.writeString(dir.resolve("etcd.yml"), settings);
            arguments.add("--config-file=etcd.yml");
        } else {
            for (var word : settings.split(" ", -1)) {
                if (word.startsWith("ETCD_")) {
                    variables.put(word.split("=", 2)[0], word.split("=", 2)[1]);
                } else {
                    arguments.add(word);
                }
            }
        }
        var minors = new StringBuilder();
        List<String> last = List.of();
        for (int minor = 2; minor <= 7; minor++) {
            var objections = new RestrictionCheck(etcd(minor), new MemberSettings(arguments, variables, dir::resolve))
                    .objections();
            if (!objections.isEmpty()) {
                minors.append(minor);
                last = objections;
            }
        }
        assertThat(minors).hasToString(refused);
        assertThat(String.join(" ", last)).contains(message);
    }
}

package dev.cetera.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.config.CertificateDemand;
import dev.cetera.config.Config;
import dev.cetera.listener.MuxListener;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tries every combination of the TLS flags of a side. A member either enforces each demand in real handshakes, at
/// every release, or refuses with two remedies that lead to a start.
final class CertificateDemandTest {
    private static final EventLoops EVENT_LOOPS = EventLoops.create();
    private static final Pattern FLAG = Pattern.compile("--[a-z-]+");

    @TempDir
    private Path dir;

    private String prefix = "";
    private String role = "";
    /// A valid value for each flag.
    private final Map<String, String> values = new TreeMap<>();

    private final Map<String, ClientTls> callers = new TreeMap<>();

    @AfterAll
    static void close() {
        EVENT_LOOPS.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "peer"})
    void eachDemandIsEnforcedOrRefusedWithRemediesThatWork(String side) throws IOException {
        prepare(side);
        var options = List.of(
                "--listen-" + role + "-urls",
                prefix + "cert-file",
                prefix + "auto-tls",
                prefix + "trusted-ca-file",
                prefix + "ca-file",
                prefix + "client-cert-auth",
                "--" + role + "-cert-allowed-cn",
                "--" + role + "-cert-allowed-hostname",
                "--" + role + "-crl-file");
        int refused = 0;
        int enforced = 0;
        for (int bits = 0; bits < 1 << options.size(); bits++) {
            var flags = new TreeMap<String, String>();
            for (int i = 0; i < options.size(); i++) {
                if ((bits & 1 << i) != 0) {
                    flags.put(options.get(i), values.get(options.get(i)));
                }
            }
            if (flags.containsKey(prefix + "cert-file")) {
                flags.put(prefix + "key-file", values.get(prefix + "key-file"));
            }
            if (flags.keySet().stream().filter(flag -> flag.contains("allowed")).count() == 2) {
                continue; // mutually exclusive
            }
            var refusal = refusal(flags);
            if (refusal != null) {
                refused++;
                checkRemedies(flags, refusal);
            } else if (checkEnforcement(flags)) {
                enforced++;
            }
        }
        assertThat(refused).isGreaterThan(60);
        assertThat(enforced).isGreaterThan(60);
    }

    private void prepare(String side) throws IOException {
        role = side;
        prefix = side.equals("peer") ? "--peer-" : "--";
        var ca = new TestCa(dir, "ca");
        var own = ca.sign("own", CertificateSpec.of("app", "IP:127.0.0.1", "DNS:app.test"));
        var revoked = ca.sign("former", CertificateSpec.of("app", "IP:127.0.0.1", "DNS:app.test"));
        var unnamed = ca.sign("unnamed", CertificateSpec.of("other", "IP:127.0.0.1"));
        values.putAll(Map.of(
                "--listen-" + role + "-urls",
                "https://127.0.0.1:0",
                "--advertise-client-urls",
                "https://127.0.0.1:1",
                prefix + "cert-file",
                own.certificate().toString(),
                prefix + "key-file",
                own.key().toString(),
                prefix + "trusted-ca-file",
                ca.file().toString(),
                prefix + "ca-file",
                ca.file().toString(),
                "--" + role + "-cert-allowed-cn",
                "app",
                "--" + role + "-cert-allowed-hostname",
                "app.test",
                "--" + role + "-crl-file",
                ca.revoke(revoked).toString()));
        values.putAll(Map.of(prefix + "auto-tls", "true", prefix + "client-cert-auth", "true"));
        for (var caller : Map.of(
                        "valid", own.tlsConfig(ca.file()),
                        "revoked", revoked.tlsConfig(ca.file()),
                        "unnamed", unnamed.tlsConfig(ca.file()),
                        "anonymous", new Config.Tls("", "", "", ca.file().toString(), "", false, false))
                .entrySet()) {
            callers.put(caller.getKey(), ClientTls.open(caller.getValue(), TlsPolicy.DEFAULT, AllowedNames.ANY, ""));
        }
    }

    private Config config(Map<String, String> flags) {
        var args = new ArrayList<>(List.of("--data-dir=" + dir, "--advertise-client-urls=http://127.0.0.1:1"));
        flags.forEach((flag, value) -> args.add(flag + "=" + value));
        return Config.ofFlags(args.toArray(String[]::new));
    }

    private @Nullable String refusal(Map<String, String> flags) {
        var error = catchThrowable(() -> config(flags));
        return error == null ? null : error.getMessage();
    }

    private boolean hasDemand(Map<String, String> flags) {
        return flags.keySet().stream().anyMatch(flag -> flag.matches(".*(cert-auth|allowed|crl).*"));
    }

    private void checkRemedies(Map<String, String> flags, String refusal) {
        assertThat(hasDemand(flags) || flags.containsKey(prefix + "auto-tls"))
                .as("%s has no demand: %s", flags.keySet(), refusal)
                .isTrue();
        var sentences = refusal.split("\\. To ", -1);
        assertThat(sentences).as(refusal).hasSize(3);
        assertThat(flagsIn(sentences[0]).getFirst()).isIn(flags.keySet());
        for (var remedy : List.of(sentences[1], sentences[2])) {
            var changed = new TreeMap<>(flags);
            for (var flag : flagsIn(remedy)) {
                var _ = remedy.contains("remove") ? changed.remove(flag) : changed.put(flag, values.get(flag));
            }
            assertThat(refusal(changed))
                    .as("%s after: %s", flags.keySet(), remedy)
                    .isNull();
        }
    }

    private static List<String> flagsIn(String text) {
        return FLAG.matcher(text).results().map(MatchResult::group).toList();
    }

    /// Returns whether the settings have a listener to try.
    private boolean checkEnforcement(Map<String, String> flags) throws IOException {
        boolean hasCa = flags.containsKey(prefix + "trusted-ca-file") || flags.containsKey(prefix + "ca-file");
        if (!flags.containsKey("--listen-" + role + "-urls")) {
            assertThat(hasDemand(flags) && role.equals("client"))
                    .as("%s", flags.keySet())
                    .isFalse();
            return false;
        }
        assertThat(hasCa || !hasDemand(flags)).as("%s", flags.keySet()).isTrue();
        if (!flags.containsKey(prefix + "cert-file")) {
            assertThat(hasCa && flags.containsKey(prefix + "auto-tls"))
                    .as("%s", flags.keySet())
                    .isFalse();
            return false;
        }
        boolean hasNames = flags.keySet().stream().anyMatch(flag -> flag.contains("allowed"));
        var config = config(flags);
        // What a downgrade reports is exactly what release 3.3 leaves open.
        boolean opensAt33 = !CertificateDemand.caOnlyFlags(config.settings()).isEmpty();
        assertThat(opensAt33).isEqualTo(hasCa && !hasDemand(flags) && !flags.containsKey(prefix + "ca-file"));
        for (boolean is33 : List.of(true, false)) {
            var listeners = new Listeners(config, EVENT_LOOPS, () -> !is33);
            var port = (role.equals("peer") ? listeners.peerAddresses() : listeners.clientAddresses()).getFirst();
            var expected = new ArrayList<>(callers.keySet());
            expected.removeIf(caller -> switch (caller) {
                case "anonymous" -> hasCa && !(is33 && opensAt33);
                case "revoked" -> flags.containsKey("--" + role + "-crl-file");
                case "unnamed" -> hasNames;
                default -> false;
            });
            assertThat(admitted(port))
                    .as("%s, at 3.3: %s", flags.keySet(), is33)
                    .isEqualTo(expected);
        }
        return true;
    }

    private List<String> admitted(MuxListener.Address port) {
        var tls = Objects.requireNonNull(port.security().tls());
        return callers.entrySet().stream()
                .filter(caller -> catchThrowable(() -> TlsSettingsTest.handshake(tls, caller.getValue())) == null)
                .map(Map.Entry::getKey)
                .toList();
    }
}

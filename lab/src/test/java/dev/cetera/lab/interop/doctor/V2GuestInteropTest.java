package dev.cetera.lab.interop.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// The doctor reports a v2 role `guest` that has all keys, and its remedy closes them.
@Tag("interop")
final class V2GuestInteropTest {
    private static final String CHECK = "v2-open-to-guests";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = "cetera",
            daily = {"3.2", "3.3", "3.4", "3.5"})
    void theRemedyClosesTheKeysToGuests(String release) throws Exception {
        var program = release.equals("cetera") ? Program.underTest() : Program.etcd(release);
        var cluster = LiveDoctorInteropTest.startSingleMember(scope, program.withFlags("--enable-v2=true"));
        var member = cluster.member(0);
        var ctl = Ceteractl.forMember(member);
        Ceteractl.runV2(member, "set /k secret");
        Ceteractl.runV2(member, "user add root:sesame");
        long index = cluster.status(member).getRaftIndex();
        assertThat(ctl.doctor("").findingsOf(CHECK)).as("without v2 auth").isEmpty();
        long entriesOfOtherChecks = cluster.status(member).getRaftIndex() - index;

        Ceteractl.runV2(member, "auth enable");
        index = cluster.status(member).getRaftIndex();
        var report = ctl.doctor("");
        assertThat(report.faults()).containsExactly("WARNING " + CHECK);
        assertThat(cluster.status(member).getRaftIndex() - index).isEqualTo(entriesOfOtherChecks);
        assertThat(member.get("/v2/keys/k").body()).contains("secret");

        var command =
                report.findingsOf(CHECK).getFirst().remedy().lines().toList().getLast();
        // The password replaces the prompt, and no shell removes the quotes.
        Ceteractl.runV2(
                member,
                command.replace("ETCDCTL_API=2 ceteractl --username root", "--username root:sesame")
                        .replace("'", ""));

        assertThat(member.get("/v2/keys/k").statusCode()).isEqualTo(401);
        assertThat(Ceteractl.runV2(member, "--username root:sesame get /k")).contains("secret");
        Ceteractl.runV2(member, "--username root:sesame role grant guest --path /public/* --read");
        assertThat(ctl.doctor("").faults()).isEmpty();
    }

    @Test
    void theAccessOfACertificateIsNotTakenForThatOfGuests() throws Exception {
        var ca = new TestCa(scope.directory(), "authority");
        var root = ca.sign("root", CertificateSpec.of("root", "IP:127.0.0.1"));
        var other = ca.sign("other", CertificateSpec.of("other"));
        var tls = new ClusterTls(ca.file(), root.certificate(), root.key());
        var member = scope.closing(Cluster.withTls(tls, scope.directory(), 1, LiveDoctorInteropTest.FAST_START))
                .member(0);
        member.start(Program.underTest());
        var ctl = Ceteractl.forMember(member).withFlags("--cacert=" + ca.file());
        var asRoot = ctl.withFlags("--cert=" + root.certificate(), "--key=" + root.key());
        var asOther = ctl.withFlags("--cert=" + other.certificate(), "--key=" + other.key());
        var v2Flags = List.of(
                "--endpoints=" + member.endpoint(),
                "--timeout=20s",
                "--total-timeout=20s",
                "--ca-file=" + ca.file(),
                "--cert-file=" + root.certificate(),
                "--key-file=" + root.key());
        runV2(v2Flags, "user add root:sesame");
        runV2(v2Flags, "auth enable");

        assertThat(asRoot.doctor("").messages(CHECK)).singleElement().asString().endsWith("read and write all v2 keys");
        assertThat(asOther.doctor("").messages("not-checked")).anyMatch(message -> message.contains("role guest"));

        runV2(v2Flags, "role revoke guest --path /* --read");
        assertThat(asRoot.doctor("").messages(CHECK)).singleElement().asString().endsWith("login write all v2 keys");

        runV2(v2Flags, "role revoke guest --path /* --readwrite");
        assertThat(asRoot.doctor("").findingsOf(CHECK)).isEmpty();
    }

    private static void runV2(List<String> flags, String arguments) {
        var result = Ceteractl.run(Map.of("ETCDCTL_API", "2"), flags, arguments);
        assertThat(result.code()).as("%s", result).isZero();
    }
}

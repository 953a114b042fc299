package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A grant that leaves an earlier one in force, and the remedy that ceteractl prints for it.
@Tag("interop")
class GrantPermissionInteropTest {
    private static final String SETUP = """
            role add shop
            user add clerk:pw
            user grant-role clerk shop
            role add root
            user add root:pw
            user grant-role root root
            auth enable
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = {"cetera", "etcd-3.7"},
            daily = {"etcd-3.3", "etcd-3.4", "etcd-3.5", "etcd-3.6"})
    void theRemedyNarrowsThePermission(String program) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "a")).start(Program.underTest(program));
        var anonymous = Ceteractl.forMember(member);
        for (var line : SETUP.lines().toList()) {
            var _ = anonymous.runOk(line);
        }
        var root = anonymous.withFlags("--user=root:pw");
        var clerk = anonymous.withFlags("--user=clerk:pw");
        var grant = "role grant-permission shop ";
        // The single key comes first, so the member keeps every grant of the prefix.
        for (var line : "readwrite /shop/,read /shop/,read /shop/ --prefix,readwrite /shop/ --prefix".split(",", -1)) {
            assertThat(root.run(grant + line)).isEqualTo(new Ceteractl.Result(0, "Role shop updated\n", ""));
        }

        var refused = root.run(grant + "read /shop/ --prefix");
        assertThat(refused.code()).isOne();
        assertThat(clerk.runOk("put /shop/price 0")).isEqualTo("OK\n");

        var remedy = refused.err().substring(refused.err().indexOf("role revoke-permission"));
        var _ = Ceteractl.OFFLINE.withFlags("--password=pw").runOk(remedy);
        assertThat(root.runOk(grant + "read /shop/ --prefix")).isEqualTo("Role shop updated\n");
        assertThat(clerk.run("put /shop/price 1").err()).contains("permission denied");
        assertThat(clerk.runOk("get /shop/price --print-value-only")).isEqualTo("0\n");
        assertThat(root.runOk("role get shop")).contains("\t/shop/\n");
    }
}

package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.bytes;
import static dev.cetera.apply.ApplyFixture.op;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.User;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.mvcc.Outcome;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// The same entries at each cluster version from 3.3 to 3.7.
@ParameterizedClass
@ValueSource(ints = {3, 4, 5, 6, 7})
class ApplyRulesByVersionTest {
    private final int minor;
    private ApplyFixture machine;

    ApplyRulesByVersionTest(int minor) {
        this.minor = minor;
    }

    @BeforeEach
    void open() throws IOException {
        machine = ApplyFixture.atVersion(minor);
    }

    private @Nullable Refusal apply(InternalRaftRequest.Builder request) throws IOException {
        return machine.applyForOutcome(request) instanceof Outcome.Refused<?>(var reason) ? reason : null;
    }

    private @Nullable Refusal apply(String text) throws IOException {
        return apply(TextFormat.parse(text, InternalRaftRequest.class).toBuilder());
    }

    private void applyOk(String... requests) throws IOException {
        for (var request : requests) {
            assertThat(apply(request)).as(request).isNull();
        }
    }

    private @Nullable Refusal sinceMinor(int firstMinor, Refusal refusal) {
        return minor >= firstMinor ? refusal : null;
    }

    private long authRevision() {
        return machine.state.authStore().current().revision();
    }

    /// Lease 7 holds the key `other`; the caller may write `own` and read nothing.
    private void setUpRestrictedUser() throws IOException {
        applyOk(
                "lease_grant {ID: 7 TTL: 60}",
                "put {key: 'other' lease: 7}",
                "auth_user_add {name: 'root' hashedPassword: 'aA=='}",
                "auth_user_grant_role {user: 'root' role: 'root'}",
                "auth_user_add {name: 'u' hashedPassword: 'aA=='}",
                "auth_role_add {name: 'r'}",
                "auth_role_grant_permission {name: 'r' perm {permType: WRITE key: 'own'}}",
                "auth_user_grant_role {user: 'u' role: 'r'}",
                "auth_enable {}");
        machine.actAs(new AuthInfo("u", authRevision()));
    }

    private User storedUser() throws IOException {
        var rows = new ArrayList<byte[]>();
        machine.state.backend().commit();
        machine.state.backend().forEach(Bucket.AUTH_USERS, (_, value) -> rows.add(value));
        assertThat(rows).hasSize(1);
        return User.parseFrom(rows.getFirst());
    }

    private static TxnRequest.Builder txn(dev.cetera.api.etcdserverpb.RequestOp op) {
        return TxnRequest.newBuilder().addSuccess(op);
    }

    @Test
    void nestedTxnAndPutOptionsArePermissionCheckedSince34() throws IOException {
        setUpRestrictedUser();
        var denied = Refusal.PERMISSION_DENIED;
        assertThat(apply(raftRequest(txn(op(txn(op(put("own", "v")))))))).isNull();
        assertThat(apply(raftRequest(txn(op(txn(op(put("x", "v")))))))).isEqualTo(sinceMinor(4, denied));
        assertThat(apply(raftRequest(txn(op(txn(op(ApplyFixture.range("x"))))))))
                .isEqualTo(sinceMinor(4, denied));
        assertThat(apply(raftRequest(txn(op(put("own", "v").setPrevKv(true)))))).isEqualTo(sinceMinor(4, denied));
        assertThat(apply(raftRequest(txn(op(put("own", "v").setLease(7)))))).isEqualTo(sinceMinor(4, denied));
        assertThat(apply(raftRequest(txn(op(put("own", "v"))).addFailure(op(ApplyFixture.range("x"))))))
                .isEqualTo(denied);
    }

    @Test
    void onlyRootRevokesLeaseWithOldAuthRevisionSince34() throws IOException {
        setUpRestrictedUser();
        machine.actAs(new AuthInfo("u", 1));
        assertThat(apply("lease_revoke {ID: 7}")).isEqualTo(Refusal.OLD_AUTH_REVISION);
        machine.actAs(new AuthInfo("root", 1));
        assertThat(apply("lease_revoke {ID: 7}")).isEqualTo(minor >= 4 ? null : Refusal.OLD_AUTH_REVISION);
    }

    @Test
    void emptyPermissionRangeIsRejectedSince34() throws IOException {
        applyOk("auth_role_add {name: 'r'}", "auth_role_grant_permission {name: 'r' perm {key: 'b' range_end: '\\0'}}");
        long before = authRevision();
        for (var range : List.of("", "range_end: '\\0'", "key: 'b' range_end: 'b'", "key: 'b' range_end: 'a'")) {
            assertThat(apply("auth_role_grant_permission {name: 'r' perm {" + range + "}}"))
                    .as(range)
                    .isEqualTo(sinceMinor(4, Refusal.INVALID_AUTH_MANAGEMENT));
        }
        assertThat(authRevision()).isEqualTo(minor >= 4 ? before : before + 4);
    }

    @Test
    void permissionSortIsStableSince34() throws IOException {
        applyOk("auth_role_add {name: 'r'}");
        for (var range : List.of("bc", "bd", "cx", "dx", "ex", "fx", "ax")) {
            applyOk("auth_role_grant_permission {name: 'r' perm {key: '%c' range_end: '%c'}}"
                    .formatted(range.charAt(0), range.charAt(1)));
        }
        assertThat(machine.state.authStore().permissionsOf("r"))
                .element(1)
                .matches(second -> second.getRangeEnd().equals(bytes(minor >= 4 ? "c" : "d")));
    }

    @Test
    void passwordValidationFollowsClusterVersion() throws IOException {
        applyOk("auth_user_add {name: 'u'}");
        assertThat(storedUser().getPassword().isEmpty()).isEqualTo(minor >= 5);
        assertThat(storedUser().hasOptions()).isEqualTo(minor >= 4);
        assertThat(apply("auth_user_change_password {name: 'u' hashedPassword: 'aA'}"))
                .isEqualTo(sinceMinor(5, Refusal.NO_PASSWORD_USER));
        assertThat(apply("auth_user_change_password {name: 'u' password: '" + "x".repeat(73) + "'}"))
                .isEqualTo(minor >= 5 ? Refusal.NO_PASSWORD_USER : sinceMinor(4, Refusal.PASSWORD_TOO_LONG));
    }

    @Test
    void noPasswordOptionIsKeptSince34() throws IOException {
        applyOk(
                "auth_user_add {name: 'root' options {no_password: true}}",
                "auth_role_add {name: 'r'}",
                "auth_user_grant_role {user: 'root' role: 'r'}",
                "auth_user_grant_role {user: 'root' role: 'root'}",
                "auth_role_delete {role: 'r'}",
                "auth_user_change_password {name: 'root' hashedPassword: 'aA=='}",
                "auth_enable {}");
        assertThat(storedUser().getOptions().getNoPassword()).isEqualTo(minor >= 4);
        assertThat(storedUser().getPassword()).isEqualTo(minor >= 5 ? ByteString.EMPTY : bytes("h"));
        assertThat(apply("authenticate {name: 'root'}")).isEqualTo(sinceMinor(4, Refusal.AUTH_FAILED));
    }

    @Test
    void noSpaceAlarmRejectsNestedPutsSince35() throws IOException {
        applyOk("alarm {action: ACTIVATE memberID: 1 alarm: NOSPACE}");
        assertThat(apply(raftRequest(txn(op(txn(op(put("k", "v")))))))).isEqualTo(sinceMinor(5, Refusal.NO_SPACE));
        assertThat(machine.revision()).isEqualTo(minor >= 5 ? 1 : 2);
    }

    @Test
    void alarmTypeNoneIsIgnoredSince35() throws IOException {
        applyOk("alarm {action: ACTIVATE memberID: 1}");
        assertThat(machine.state.alarms().list()).hasSize(minor >= 5 ? 0 : 1);
    }

    @Test
    void txnErrorPrecedenceFollowsClusterVersion() throws IOException {
        assertThat(
                        apply(
                                "txn {success {request_range {key: 'a' revision: 9}} success {request_put {key: 'a' lease: 9}}}"))
                .isEqualTo(minor >= 6 ? Refusal.FUTURE_REVISION : Refusal.LEASE_NOT_FOUND);
        assertThat(
                        apply(
                                "txn {success {request_put {key: 'a' lease: 9}} success {request_range {key: 'a' revision: 9}}}"))
                .isEqualTo(Refusal.LEASE_NOT_FOUND);
        assertThat(apply("txn {success {request_put {key: 'a' lease: 9 ignore_value: true}}}"))
                .isEqualTo(minor >= 7 ? Refusal.LEASE_NOT_FOUND : Refusal.KEY_NOT_FOUND);
    }

    @Test
    void alarmErrorPrecedesFutureRevisionErrorAtAdmission() throws IOException {
        var request = txn(op(ApplyFixture.range("a").setRevision(9)))
                .addSuccess(op(put("a", "v")))
                .build();
        assertThat(machine.state.validateRanges(request)).isEqualTo(Refusal.FUTURE_REVISION);
        applyOk("alarm {action: ACTIVATE memberID: 1 alarm: NOSPACE}");
        assertThat(machine.state.validateRanges(request)).isEqualTo(Refusal.NO_SPACE);
    }
}

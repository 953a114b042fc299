package dev.cetera.apply;

import static dev.cetera.apply.Machine.ask;
import static dev.cetera.apply.Machine.bytes;
import static dev.cetera.apply.Machine.op;
import static dev.cetera.apply.Machine.put;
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
    private Machine machine;

    ApplyRulesByVersionTest(int minor) {
        this.minor = minor;
    }

    @BeforeEach
    void open() throws IOException {
        machine = Machine.atVersion(minor);
    }

    private @Nullable Refusal apply(InternalRaftRequest.Builder request) throws IOException {
        return machine.outcome(request) instanceof Outcome.Refused<?>(var why) ? why : null;
    }

    private @Nullable Refusal apply(String text) throws IOException {
        return apply(TextFormat.parse(text, InternalRaftRequest.class).toBuilder());
    }

    private void done(String... requests) throws IOException {
        for (var request : requests) {
            assertThat(apply(request)).as(request).isNull();
        }
    }

    private @Nullable Refusal since(int first, Refusal refusal) {
        return minor >= first ? refusal : null;
    }

    private long authRevision() {
        return machine.state.accounts().now().revision();
    }

    /// Lease 7 holds the key `other`; the caller may write `own` and read nothing.
    private void restrict() throws IOException {
        done(
                "lease_grant {ID: 7 TTL: 60}",
                "put {key: 'other' lease: 7}",
                "auth_user_add {name: 'root' hashedPassword: 'aA=='}",
                "auth_user_grant_role {user: 'root' role: 'root'}",
                "auth_user_add {name: 'u' hashedPassword: 'aA=='}",
                "auth_role_add {name: 'r'}",
                "auth_role_grant_permission {name: 'r' perm {permType: WRITE key: 'own'}}",
                "auth_user_grant_role {user: 'u' role: 'r'}",
                "auth_enable {}");
        machine.as(new AuthInfo("u", authRevision()));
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
    void permissionsInTransactions() throws IOException {
        restrict();
        var denied = Refusal.PERMISSION_DENIED;
        assertThat(apply(ask(txn(op(txn(op(put("own", "v")))))))).isNull();
        assertThat(apply(ask(txn(op(txn(op(put("x", "v")))))))).isEqualTo(since(4, denied));
        assertThat(apply(ask(txn(op(txn(op(Machine.range("x")))))))).isEqualTo(since(4, denied));
        assertThat(apply(ask(txn(op(put("own", "v").setPrevKv(true)))))).isEqualTo(since(4, denied));
        assertThat(apply(ask(txn(op(put("own", "v").setLease(7)))))).isEqualTo(since(4, denied));
        assertThat(apply(ask(txn(op(put("own", "v"))).addFailure(op(Machine.range("x"))))))
                .isEqualTo(denied);
    }

    @Test
    void leaseRevocationWithAnOldAuthRevision() throws IOException {
        restrict();
        machine.as(new AuthInfo("u", 1));
        assertThat(apply("lease_revoke {ID: 7}")).isEqualTo(Refusal.OLD_AUTH_REVISION);
        machine.as(new AuthInfo("root", 1));
        assertThat(apply("lease_revoke {ID: 7}")).isEqualTo(minor >= 4 ? null : Refusal.OLD_AUTH_REVISION);
    }

    @Test
    void emptyPermissionRanges() throws IOException {
        done("auth_role_add {name: 'r'}", "auth_role_grant_permission {name: 'r' perm {key: 'b' range_end: '\\0'}}");
        long before = authRevision();
        for (var range : List.of("", "range_end: '\\0'", "key: 'b' range_end: 'b'", "key: 'b' range_end: 'a'")) {
            assertThat(apply("auth_role_grant_permission {name: 'r' perm {" + range + "}}"))
                    .as(range)
                    .isEqualTo(since(4, Refusal.INVALID_AUTH_MANAGEMENT));
        }
        assertThat(authRevision()).isEqualTo(minor >= 4 ? before : before + 4);
    }

    @Test
    void orderOfPermissionsWithEqualKeys() throws IOException {
        done("auth_role_add {name: 'r'}");
        for (var range : List.of("bc", "bd", "cx", "dx", "ex", "fx", "ax")) {
            done("auth_role_grant_permission {name: 'r' perm {key: '%c' range_end: '%c'}}"
                    .formatted(range.charAt(0), range.charAt(1)));
        }
        assertThat(machine.state.accounts().permissionsOf("r"))
                .element(1)
                .matches(second -> second.getRangeEnd().equals(bytes(minor >= 4 ? "c" : "d")));
    }

    @Test
    void emptyLongAndMalformedPasswords() throws IOException {
        done("auth_user_add {name: 'u'}");
        assertThat(storedUser().getPassword().isEmpty()).isEqualTo(minor >= 5);
        assertThat(storedUser().hasOptions()).isEqualTo(minor >= 4);
        assertThat(apply("auth_user_change_password {name: 'u' hashedPassword: 'aA'}"))
                .isEqualTo(since(5, Refusal.NO_PASSWORD_USER));
        assertThat(apply("auth_user_change_password {name: 'u' password: '" + "x".repeat(73) + "'}"))
                .isEqualTo(minor >= 5 ? Refusal.NO_PASSWORD_USER : since(4, Refusal.PASSWORD_TOO_LONG));
    }

    @Test
    void aUserWithoutPasswordKeepsItsOptions() throws IOException {
        done(
                "auth_user_add {name: 'root' options {no_password: true}}",
                "auth_role_add {name: 'r'}",
                "auth_user_grant_role {user: 'root' role: 'r'}",
                "auth_user_grant_role {user: 'root' role: 'root'}",
                "auth_role_delete {role: 'r'}",
                "auth_user_change_password {name: 'root' hashedPassword: 'aA=='}",
                "auth_enable {}");
        assertThat(storedUser().getOptions().getNoPassword()).isEqualTo(minor >= 4);
        assertThat(storedUser().getPassword()).isEqualTo(minor >= 5 ? ByteString.EMPTY : bytes("h"));
        assertThat(apply("authenticate {name: 'root'}")).isEqualTo(since(4, Refusal.AUTH_FAILED));
    }

    @Test
    void nestedPutsUnderNoSpace() throws IOException {
        done("alarm {action: ACTIVATE memberID: 1 alarm: NOSPACE}");
        assertThat(apply(ask(txn(op(txn(op(put("k", "v")))))))).isEqualTo(since(5, Refusal.NO_SPACE));
        assertThat(machine.revision()).isEqualTo(minor >= 5 ? 1 : 2);
    }

    @Test
    void theAlarmNone() throws IOException {
        done("alarm {action: ACTIVATE memberID: 1}");
        assertThat(machine.state.alarms().list()).hasSize(minor >= 5 ? 0 : 1);
    }

    @Test
    void aTransactionWithSeveralErrors() throws IOException {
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
    void atAdmissionAnAlarmPrecedesAnUnreadableRevision() throws IOException {
        var request = txn(op(Machine.range("a").setRevision(9)))
                .addSuccess(op(put("a", "v")))
                .build();
        assertThat(machine.state.refusesRanges(request)).isEqualTo(Refusal.FUTURE_REVISION);
        done("alarm {action: ACTIVATE memberID: 1 alarm: NOSPACE}");
        assertThat(machine.state.refusesRanges(request)).isEqualTo(Refusal.NO_SPACE);
    }
}

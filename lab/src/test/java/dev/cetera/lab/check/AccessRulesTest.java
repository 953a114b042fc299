package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.delete;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.changePasswordRequest;
import static dev.cetera.rpc.GrpcRequests.grantPermissionRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// User u has role r, which may read and write the range from b to d. Auth is enabled.
@Tag("release")
class AccessRulesTest {
    private static final long STEP = 10;

    private static final Outcome SUCCEEDED = new Outcome.Succeeded(RangeResponse.getDefaultInstance());
    private static final Outcome UNKNOWN = new Outcome.Unknown("no answer");
    private static final Outcome AUTH_FAILED =
            new Outcome.Rejected(Refusal.AUTH_FAILED.code(), Refusal.AUTH_FAILED.text());
    private static final Outcome DENIED =
            new Outcome.Rejected(Refusal.PERMISSION_DENIED.code(), Refusal.PERMISSION_DENIED.text());

    private final List<Operation> operations = new ArrayList<>();
    private long now;

    AccessRulesTest() {
        callAsRoot(grant(Permission.Type.READWRITE, "b", "d"));
        callAsRoot(grantRoleRequest("u", "r"));
        callAsRoot(AuthEnableRequest.getDefaultInstance());
    }

    private static Message grant(Permission.Type type, String key, String end) {
        return grantPermissionRequest(
                "r",
                Permission.newBuilder().setPermType(type).setKey(bytes(key)).setRangeEnd(bytes(end)));
    }

    private static Message revokePermission() {
        return AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("r")
                .setKey(bytes("b"))
                .setRangeEnd(bytes("d"))
                .build();
    }

    private void callAsRoot(Message request) {
        call(Operation.ROOT, request, SUCCEEDED);
    }

    private void call(String user, Message request, Outcome outcome) {
        long endedAt = outcome instanceof Outcome.Unknown ? Operation.NEVER : now + STEP;
        operations.add(new Operation(operations.size(), 1, user, "m1", request, now, endedAt, outcome));
        now += 2 * STEP;
    }

    /// Adds a successful call that overlaps the previous one.
    private void callConcurrently(String user, Message request) {
        var previous = operations.getLast();
        operations.add(new Operation(
                operations.size(),
                2,
                user,
                "m1",
                request,
                previous.startNanos() + 1,
                previous.endNanos() + 1,
                SUCCEEDED));
    }

    private History history() {
        return new History(operations, List.of(), true, 1);
    }

    private void assertValid() {
        assertThatCode(() -> AccessRules.check(history())).doesNotThrowAnyException();
    }

    private void assertViolation() {
        assertThatExceptionOfType(Violation.class).isThrownBy(() -> AccessRules.check(history()));
    }

    @Test
    void permittedReadsAndWritesAreValid() {
        call("u", get("b"), SUCCEEDED);
        call("u", put("c", "1").setPrevKv(true).build(), SUCCEEDED);
        call("u", delete("c"), SUCCEEDED);
        assertValid();
    }

    @Test
    void readWithoutPermissionIsAViolation() {
        call("u", get("d"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void readOfAPartlyGrantedRangeIsAViolation() {
        call("u", get("c").toBuilder().setRangeEnd(bytes("e")).build(), SUCCEEDED);
        assertViolation();
        callAsRoot(grant(Permission.Type.READ, "d", "f"));
        operations.remove(3);
        call("u", get("c").toBuilder().setRangeEnd(bytes("e")).build(), SUCCEEDED);
        assertValid();
    }

    @Test
    void writeWithOnlyReadPermissionIsAViolation() {
        callAsRoot(grant(Permission.Type.READ, "x", ""));
        call("u", put("x", "1").build(), SUCCEEDED);
        assertViolation();
    }

    @Test
    void putWithPrevKvNeedsReadPermission() {
        callAsRoot(grant(Permission.Type.WRITE, "x", ""));
        call("u", put("x", "1").build(), SUCCEEDED);
        assertValid();
        call("u", put("x", "1").setPrevKv(true).build(), SUCCEEDED);
        assertViolation();
    }

    @Test
    void readByAUserWithoutTheRoleIsAViolation() {
        call("v", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void anonymousReadIsAViolation() {
        call("", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void deniedOrUnknownReadWithoutPermissionIsValid() {
        call("u", get("x"), DENIED);
        call("u", get("x"), UNKNOWN);
        assertValid();
    }

    @Test
    void txnNeedsPermissionForBothBranchesAtAnyDepth() {
        var nestedRead = TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder()
                        .setRequestTxn(TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestRange(get("x")))))
                .build();
        call("u", nestedRead, SUCCEEDED);
        assertViolation();
    }

    @Test
    void txnNeedsPermissionForItsCompares() {
        call(
                "u",
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(bytes("x")))
                        .build(),
                SUCCEEDED);
        assertViolation();
    }

    // Passwords and root-only calls

    private void addUserWithPassword(String password) {
        callAsRoot(userAddRequest("u", password));
    }

    private void authenticate(String password, Outcome outcome) {
        call("", authenticateRequest("u", password), outcome);
    }

    @Test
    void authenticationWithAWrongPasswordIsAViolation() {
        addUserWithPassword("old");
        authenticate("old", SUCCEEDED);
        assertValid();
        authenticate("new", SUCCEEDED);
        assertViolation();
    }

    @Test
    void authenticationWithAReplacedPasswordIsAViolation() {
        addUserWithPassword("old");
        callAsRoot(changePasswordRequest("u", "new"));
        authenticate("new", SUCCEEDED);
        authenticate("old", AUTH_FAILED);
        assertValid();
        authenticate("old", SUCCEEDED);
        assertViolation();
    }

    @Test
    void rejectingTheCorrectPasswordIsAViolation() {
        addUserWithPassword("old");
        authenticate("old", AUTH_FAILED);
        assertViolation();
    }

    @Test
    void rootOnlyCallByAnotherUserIsAViolation() {
        addUserWithPassword("old");
        call("u", HashKVRequest.getDefaultInstance(), SUCCEEDED); // the member may not have enabled auth yet
        assertValid();
        authenticate("old", SUCCEEDED);
        call("u", HashKVRequest.getDefaultInstance(), SUCCEEDED);
        assertViolation();
    }

    @Test
    void aKeepAliveMayBeDeniedOrRejectedForItsToken() {
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
        call("u", renewal, SUCCEEDED);
        call("u", renewal, DENIED); // the lease may have other users' keys
        call("u", renewal, new Outcome.Rejected(Refusal.INVALID_TOKEN.code(), Refusal.INVALID_TOKEN.text()));
        assertValid();
    }

    // Timing

    @Test
    void anyRequestIsValidWhileAuthIsDisabled() {
        callAsRoot(AuthDisableRequest.getDefaultInstance());
        call("u", get("x"), SUCCEEDED);
        call("", get("x"), SUCCEEDED);
        assertValid();
    }

    @Test
    void readConcurrentWithAuthDisableMaySucceed() {
        callAsRoot(AuthDisableRequest.getDefaultInstance());
        callConcurrently("u", get("x"));
        assertValid();
    }

    @Test
    void authDisableWithUnknownOutcomeMayHaveApplied() {
        call(Operation.ROOT, AuthDisableRequest.getDefaultInstance(), UNKNOWN);
        call("u", get("x"), SUCCEEDED);
        assertValid();
    }

    @Test
    void readAfterPermissionRevocationIsAViolation() {
        callAsRoot(revokePermission());
        call("u", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void readConcurrentWithPermissionRevocationMaySucceed() {
        callAsRoot(revokePermission());
        callConcurrently("u", get("b"));
        assertValid();
    }

    @Test
    void revocationWithUnknownOutcomeAllowsEitherResult() {
        call(Operation.ROOT, revokePermission(), UNKNOWN);
        call("u", get("b"), SUCCEEDED);
        call("u", get("b"), DENIED);
        assertValid();
    }

    @Test
    void grantWithUnknownOutcomeMayApplyAtAnyLaterTime() {
        callAsRoot(revokePermission());
        call(Operation.ROOT, grant(Permission.Type.READ, "b", "d"), UNKNOWN);
        callAsRoot(revokePermission());
        call("u", get("b"), SUCCEEDED);
        call("u", get("b"), DENIED);
        assertValid();
    }

    @Test
    void readAfterRoleRevocationIsAViolation() {
        callAsRoot(
                AuthUserRevokeRoleRequest.newBuilder().setName("u").setRole("r").build());
        call("u", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void readByADeletedUserIsAViolation() {
        callAsRoot(AuthUserDeleteRequest.newBuilder().setName("u").build());
        call("u", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void readThroughADeletedRoleIsAViolation() {
        callAsRoot(AuthRoleDeleteRequest.newBuilder().setRole("r").build());
        call("u", get("b"), SUCCEEDED);
        assertViolation();
    }

    @Test
    void serializableReadMayUseStalePermissions() {
        var read = get("b").toBuilder().setSerializable(true).build();
        call("u", read, DENIED);
        callAsRoot(revokePermission());
        call("u", read, SUCCEEDED);
        assertValid();
    }

    // Denials

    @Test
    void denyingAPermittedReadIsAViolation() {
        call("u", get("b"), DENIED);
        assertViolation();
    }

    @Test
    void secondGrantOnTheSameRangeMayReplaceTheFirst() {
        callAsRoot(grant(Permission.Type.WRITE, "b", "d"));
        call("u", get("b"), DENIED);
        assertValid();
    }

    @Test
    void putWithALeaseMayBeDeniedForItsOtherKeys() {
        call("u", put("b", "1").setLease(7).build(), DENIED);
        assertValid();
    }

    @Test
    void denyingARangeUnderAnAllKeysGrantIsAViolation() {
        callAsRoot(grant(Permission.Type.READ, "\0", "\0"));
        var unbounded = ByteString.copyFrom(new byte[1]);
        call("u", get("\0").toBuilder().setRangeEnd(unbounded).build(), DENIED);
        assertViolation();
    }
}

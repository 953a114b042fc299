package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.cluster.Members;
import dev.cetera.version.Version;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Admission at release 3.4, for which no Go etcd of the last patch release is available to compare with.
class AdmissionByReleaseTest {
    private AuthFixture fixture;

    @BeforeEach
    void open() throws Exception {
        fixture = new AuthFixture();
        var _ = fixture.member.engine.proposer().proposeV2Internal(id -> Members.setVersion(id, new Version(3, 4, 0)));
        fixture.runUntilIdle();
        assertThat(fixture.node.release().shortText()).isEqualTo("3.4");
    }

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    private String callForError(String method, Message.Builder request) throws Exception {
        return fixture.call(method, request.build(), AuthFixture.anonymous()).errorText();
    }

    @Test
    void requestsThatReleasesApplyDifferentlyAreNotProposed() throws Exception {
        long appliedIndex = fixture.member.engine.state().appliedIndex();
        var alarm = AlarmRequest.newBuilder().setAction(AlarmAction.ACTIVATE).setMemberID(1);
        assertThat(callForError("Maintenance/Alarm", alarm)).isEmpty();
        assertThat(callForError("Maintenance/Alarm", alarm.setAlarmValue(9)))
                .isEqualTo(Refusal.UNKNOWN_ALARM_TYPE.text());
        assertThat(callForError(
                        "Auth/UserAdd",
                        AuthUserAddRequest.newBuilder().setName("u").setPassword("x".repeat(73))))
                .isEqualTo(Refusal.PASSWORD_TOO_LONG.text());
        assertThat(callForError(
                        "Auth/RoleGrantPermission",
                        AuthRoleGrantPermissionRequest.newBuilder().setPerm(Permission.getDefaultInstance())))
                .isEqualTo(Refusal.INVALID_AUTH_MANAGEMENT.text());
        assertThat(fixture.member.engine.state().appliedIndex()).isEqualTo(appliedIndex);
    }

    @Test
    void aUserWithoutPasswordCannotBeGivenOne() throws Exception {
        var options = UserAddOptions.newBuilder().setNoPassword(true);
        assertThat(callForError(
                        "Auth/UserAdd",
                        AuthUserAddRequest.newBuilder().setName("u").setOptions(options)))
                .isEmpty();
        assertThat(callForError(
                        "Auth/UserChangePassword",
                        AuthUserChangePasswordRequest.newBuilder().setName("u").setPassword("pw")))
                .isEmpty();
        fixture.enableAuth();
        assertThat(callForError(
                        "Auth/Authenticate",
                        AuthenticateRequest.newBuilder().setName("u").setPassword("pw")))
                .isEqualTo(Refusal.NO_PASSWORD_USER.text());
    }

    @Test
    void anInvalidTokenIsIgnoredUntilAuthenticationIsEnabled() throws Exception {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        for (String token : new String[] {"forged", "forged.1"}) {
            assertThat(fixture.call("KV/Put", put, AuthFixture.headersWithToken(token))
                            .errorText())
                    .isEmpty();
        }
        fixture.enableAuth();
        assertThat(fixture.call("KV/Put", put, AuthFixture.headersWithToken("forged"))
                        .errorText())
                .isEqualTo(Refusal.INVALID_TOKEN.text());
    }

    @Test
    void statusNeedsRootAndMemberListNeedsAUser() throws Exception {
        fixture.addUser("u", null, "", "");
        fixture.enableAuth();
        var status = StatusRequest.getDefaultInstance();
        assertThat(fixture.call("Maintenance/Status", status, fixture.headersFor("u"))
                        .errorText())
                .isEqualTo(Refusal.PERMISSION_DENIED.text());
        assertThat(fixture.call("Maintenance/Status", status, fixture.headersFor("root"))
                        .messages())
                .hasSize(1);
        assertThat(callForError("Cluster/MemberList", MemberListRequest.newBuilder()))
                .isEqualTo(Refusal.USER_EMPTY.text());
        assertThat(fixture.call("Cluster/MemberList", MemberListRequest.getDefaultInstance(), fixture.headersFor("u"))
                        .messages())
                .hasSize(1);
    }

    @Test
    void hashKvAtCompactRevisionIsUnchangedByLaterWrites() throws Exception {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
        assertThat(callForError("KV/Put", put) + callForError("KV/Put", put)).isEmpty();
        assertThat(callForError("KV/Compact", CompactionRequest.newBuilder().setRevision(3)))
                .isEmpty();
        int hashAtRevision3 = hash(0);
        assertThat(callForError("KV/Put", put)).isEmpty();
        assertThat(hash(0)).isNotEqualTo(hashAtRevision3);
        assertThat(hash(3)).isEqualTo(hashAtRevision3);
        assertThat(callForError("Maintenance/HashKV", HashKVRequest.newBuilder().setRevision(2)))
                .isEqualTo(Refusal.COMPACTED.text());
    }

    private int hash(long revision) throws Exception {
        var result = fixture.call(
                "Maintenance/HashKV",
                HashKVRequest.newBuilder().setRevision(revision).build(),
                AuthFixture.anonymous());
        return HashKVResponse.parseFrom(result.messages().getFirst()).getHash();
    }
}

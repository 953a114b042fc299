package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AlarmRequest;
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
    private AuthFixture member;

    @BeforeEach
    void open() throws Exception {
        member = new AuthFixture();
        var _ = member.member.engine.proposer().legacy(id -> Members.setVersion(id, new Version(3, 4, 0)));
        member.settle();
        assertThat(member.desk.release().shortText()).isEqualTo("3.4");
    }

    @AfterEach
    void close() throws Exception {
        member.close();
    }

    private String error(String method, Message.Builder request) throws Exception {
        return member.call(method, request.build(), AuthFixture.nobody()).text();
    }

    @Test
    void disputedRequestsNeverReachTheLog() throws Exception {
        long before = member.member.engine.state().appliedIndex();
        var alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(1);
        assertThat(error("Maintenance/Alarm", alarm)).isEmpty();
        assertThat(error("Maintenance/Alarm", alarm.setAlarmValue(9))).isEqualTo(Refusal.UNKNOWN_ALARM_TYPE.text());
        assertThat(error(
                        "Auth/UserAdd",
                        AuthUserAddRequest.newBuilder().setName("u").setPassword("x".repeat(73))))
                .isEqualTo(Refusal.PASSWORD_TOO_LONG.text());
        assertThat(error(
                        "Auth/RoleGrantPermission",
                        AuthRoleGrantPermissionRequest.newBuilder().setPerm(Permission.getDefaultInstance())))
                .isEqualTo(Refusal.INVALID_AUTH_MANAGEMENT.text());
        assertThat(member.member.engine.state().appliedIndex()).isEqualTo(before);
    }

    @Test
    void aUserWithoutPasswordCannotBeGivenOne() throws Exception {
        var options = UserAddOptions.newBuilder().setNoPassword(true);
        assertThat(error(
                        "Auth/UserAdd",
                        AuthUserAddRequest.newBuilder().setName("u").setOptions(options)))
                .isEmpty();
        assertThat(error(
                        "Auth/UserChangePassword",
                        AuthUserChangePasswordRequest.newBuilder().setName("u").setPassword("pw")))
                .isEmpty();
        member.enable();
        assertThat(error(
                        "Auth/Authenticate",
                        AuthenticateRequest.newBuilder().setName("u").setPassword("pw")))
                .isEqualTo(Refusal.NO_PASSWORD_USER.text());
    }

    @Test
    void anInvalidTokenIsIgnoredUntilAuthenticationIsEnabled() throws Exception {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        for (String token : new String[] {"forged", "forged.1"}) {
            assertThat(member.call("KV/Put", put, AuthFixture.bearing(token)).text())
                    .isEmpty();
        }
        member.enable();
        assertThat(member.call("KV/Put", put, AuthFixture.bearing("forged")).text())
                .isEqualTo(Refusal.INVALID_TOKEN.text());
    }

    @Test
    void statusNeedsRootAndMemberListAUser() throws Exception {
        member.user("u", null, "", "");
        member.enable();
        var status = StatusRequest.getDefaultInstance();
        assertThat(member.call("Maintenance/Status", status, member.as("u")).text())
                .isEqualTo(Refusal.PERMISSION_DENIED.text());
        assertThat(member.call("Maintenance/Status", status, member.as("root")).messages())
                .hasSize(1);
        assertThat(error("Cluster/MemberList", MemberListRequest.newBuilder())).isEqualTo(Refusal.USER_EMPTY.text());
        assertThat(member.call("Cluster/MemberList", MemberListRequest.getDefaultInstance(), member.as("u"))
                        .messages())
                .hasSize(1);
    }

    @Test
    void theCompactedRevisionKeepsItsHash() throws Exception {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
        assertThat(error("KV/Put", put) + error("KV/Put", put)).isEmpty();
        assertThat(error("KV/Compact", CompactionRequest.newBuilder().setRevision(3)))
                .isEmpty();
        int current = hash(0);
        assertThat(error("KV/Put", put)).isEmpty();
        assertThat(hash(0)).isNotEqualTo(current);
        assertThat(hash(3)).isEqualTo(current);
        assertThat(error("Maintenance/HashKV", HashKVRequest.newBuilder().setRevision(2)))
                .isEqualTo(Refusal.COMPACTED.text());
    }

    private int hash(long revision) throws Exception {
        var told = member.call(
                "Maintenance/HashKV",
                HashKVRequest.newBuilder().setRevision(revision).build(),
                AuthFixture.nobody());
        return HashKVResponse.parseFrom(told.messages().getFirst()).getHash();
    }
}

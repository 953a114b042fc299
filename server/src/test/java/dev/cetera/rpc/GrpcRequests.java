package dev.cetera.rpc;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.v3lockpb.LockRequest;

/// Builds the gRPC requests that many tests send.
public final class GrpcRequests {
    private GrpcRequests() {}

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    public static PutRequest putRequest(ByteString key, ByteString value) {
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    public static RangeRequest rangeRequest(ByteString key, ByteString rangeEnd) {
        return RangeRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd).build();
    }

    public static DeleteRangeRequest deleteRangeRequest(ByteString key, ByteString rangeEnd) {
        return DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd).build();
    }

    public static AuthenticateRequest authenticateRequest(String name, String password) {
        return AuthenticateRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
    }

    public static AuthUserAddRequest userAddRequest(String name, String password) {
        return AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
    }

    public static AuthUserChangePasswordRequest changePasswordRequest(String name, String password) {
        return AuthUserChangePasswordRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
    }

    public static AuthUserGrantRoleRequest grantRoleRequest(String user, String role) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    }

    public static AuthRoleGrantPermissionRequest grantPermissionRequest(String role, Permission.Builder permission) {
        return AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(permission)
                .build();
    }

    public static LockRequest lockRequest(ByteString name, long lease) {
        return LockRequest.newBuilder().setName(name).setLease(lease).build();
    }

    public static WatchRequest watchRequest(WatchCreateRequest.Builder create) {
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    public static CompactionRequest physicalCompactionRequest(long revision) {
        return CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
    }

    public static LeaseTimeToLiveRequest timeToLiveWithKeysRequest(long lease) {
        return LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
    }

    public static MemberAddRequest learnerAddRequest(String peerUrl) {
        return MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(true)
                .build();
    }

    public static RequestOp putOp(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    public static RequestOp rangeOp(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    public static RequestOp deleteOp(DeleteRangeRequest.Builder delete) {
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }
}

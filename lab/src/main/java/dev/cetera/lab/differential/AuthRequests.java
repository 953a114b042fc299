package dev.cetera.lab.differential;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import java.util.ArrayList;
import java.util.List;

/// Generates requests of the Auth service.
///
/// The user root always gets a usable password, because the comparison of states logs in with it. Not thread-safe.
final class AuthRequests {
    static final List<String> USERS = List.of("alice", "bob");

    private static final List<String> ROLES = List.of("r1", "r2");
    private static final List<String> PASSWORDS = List.of("one", "two");

    /// Edge cases, some of them at bcrypt's limit of 72 bytes.
    private static final List<String> ODD_PASSWORDS = List.of("", "p".repeat(72), "p".repeat(73), "\u00e4\u20ac");

    /// A Base64-encoded bcrypt hash of cost 4, other Base64-encoded text, and invalid Base64.
    private static final List<String> HASHES = List.of(
            "JDJhJDA0JFpqSXpPREk1TWpVNVlqRm1OdTlIWS5qOFlNcXlYbC5jU0hRLkFqU0ZNMFZ6N2FrR0Qy", "aGFzaA==", "not base64!");

    private final Values values;

    /// Previously granted ranges, reused so that some revocations and repeated grants match an existing permission.
    private final List<Values.Range> grantedRanges = new ArrayList<>();

    AuthRequests(Values values) {
        this.values = values;
    }

    /// Creates root and two users with a role each, and enables authentication.
    List<Request> setUp() {
        var requests = new ArrayList<Request>();
        requests.add(addUser(Caller.ROOT, PASSWORDS.getFirst()));
        requests.add(grantRole(Caller.ROOT, Caller.ROOT));
        for (int i = 0; i < USERS.size(); i++) {
            String role = ROLES.get(i);
            requests.add(addUser(USERS.get(i), PASSWORDS.getFirst()));
            requests.add(addRole(role));
            requests.add(grantRole(USERS.get(i), role));
            requests.add(grant(role, Permission.Type.READWRITE_VALUE, Values.prefix("/app/")));
            if (values.percentChance(60)) {
                requests.add(grant(role, Permission.Type.READWRITE_VALUE, Values.prefix("/data/")));
            }
            for (int remaining = values.percentChance(15) ? 16 : values.nextInt(4); remaining > 0; remaining--) {
                requests.add(grant(role, values.nextInt(3), values.range()));
            }
        }
        requests.add(Request.empty("AuthEnable"));
        return requests;
    }

    Request next() {
        return switch (values.nextInt(22)) {
            case 0, 1 -> addUser();
            case 2, 3 -> changePassword();
            case 4 ->
                new Request(
                        "UserDelete",
                        AuthUserDeleteRequest.newBuilder().setName(user()).build());
            case 5, 6 -> grantRole(user(), role());
            case 7 ->
                new Request(
                        "UserRevokeRole",
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName(user())
                                .setRole(role())
                                .build());
            case 8 ->
                new Request(
                        "UserGet",
                        AuthUserGetRequest.newBuilder().setName(user()).build());
            case 9 -> addRole(role());
            case 10 ->
                new Request(
                        "RoleDelete",
                        AuthRoleDeleteRequest.newBuilder().setRole(role()).build());
            case 11, 12 ->
                new Request(
                        "RoleGet",
                        AuthRoleGetRequest.newBuilder().setRole(role()).build());
            case 13, 14, 15, 16 -> grant();
            case 17 -> revoke();
            case 18, 19 ->
                new Request(
                        "Authenticate",
                        AuthenticateRequest.newBuilder()
                                .setName(user())
                                .setPassword(password())
                                .build());
            default -> Request.empty(values.oneOf(List.of("UserList", "RoleList", "AuthStatus", "AuthEnable")));
        };
    }

    private Request addUser() {
        String name = user();
        if (name.equals(Caller.ROOT)) {
            return addUser(name, values.oneOf(PASSWORDS));
        }
        var add = AuthUserAddRequest.newBuilder().setName(name).setPassword(password());
        if (values.percentChance(30)) {
            add.setOptions(UserAddOptions.newBuilder().setNoPassword(values.percentChance(60)));
        }
        if (values.percentChance(15)) {
            add.setHashedPassword(values.oneOf(HASHES));
        }
        return new Request("UserAdd", add.build());
    }

    private Request changePassword() {
        var change = AuthUserChangePasswordRequest.newBuilder().setName(user());
        if (change.getName().equals(Caller.ROOT)) {
            change.setPassword(values.oneOf(PASSWORDS));
        } else if (values.percentChance(20)) {
            change.setHashedPassword(values.oneOf(HASHES)).setPassword(values.percentChance(50) ? "" : password());
        } else {
            change.setPassword(password());
        }
        return new Request("UserChangePassword", change.build());
    }

    private Request grant() {
        if (values.percentChance(4)) {
            return new Request(
                    "RoleGrantPermission",
                    AuthRoleGrantPermissionRequest.newBuilder().setName(role()).build());
        }
        return grant(role(), values.enumNumber(3), range(25));
    }

    private Request grant(String role, int type, Values.Range range) {
        grantedRanges.add(range);
        var permission = Permission.newBuilder()
                .setPermTypeValue(type)
                .setKey(range.key())
                .setRangeEnd(range.end());
        return new Request(
                "RoleGrantPermission",
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(role)
                        .setPerm(permission)
                        .build());
    }

    private Request revoke() {
        Values.Range range = range(80);
        return new Request(
                "RoleRevokePermission",
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role())
                        .setKey(range.key())
                        .setRangeEnd(range.end())
                        .build());
    }

    private Values.Range range(int percentGranted) {
        return !grantedRanges.isEmpty() && values.percentChance(percentGranted)
                ? values.oneOf(grantedRanges)
                : values.range();
    }

    private static Request addUser(String name, String password) {
        return new Request(
                "UserAdd",
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setPassword(password)
                        .build());
    }

    private static Request addRole(String name) {
        return new Request(
                "RoleAdd", AuthRoleAddRequest.newBuilder().setName(name).build());
    }

    private static Request grantRole(String user, String role) {
        return new Request(
                "UserGrantRole",
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    private String user() {
        return values.oneOf(
                values.percentChance(55) ? USERS : List.of(Caller.ROOT, "carol", "carol", "\u00fc ser", ""));
    }

    private String role() {
        return values.oneOf(values.percentChance(65) ? ROLES : List.of(Caller.ROOT, "r3", "r3", ""));
    }

    private String password() {
        return values.oneOf(values.percentChance(25) ? ODD_PASSWORDS : PASSWORDS);
    }
}

package dev.cetera.ctl.print;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthRoleListResponse;
import dev.cetera.api.etcdserverpb.AuthStatusResponse;
import dev.cetera.api.etcdserverpb.AuthUserGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserListResponse;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;

/// Formats responses about users and roles.
public final class AuthPrinter {
    private AuthPrinter() {}

    public static Printable status(AuthStatusResponse response) {
        return Printable.of(response, out -> {
            out.line("Authentication Status: " + response.getEnabled());
            out.line("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
        });
    }

    public static Printable user(String name, AuthUserGetResponse response) {
        return Printable.of(response, out -> {
            out.line("User: " + name);
            out.line(response.getRolesList().stream().map(role -> " " + role).collect(joining("", "Roles:", "")));
        });
    }

    public static Printable users(AuthUserListResponse response) {
        return Printable.of(response, out -> response.getUsersList().forEach(out::line));
    }

    public static Printable roles(AuthRoleListResponse response) {
        return Printable.of(response, out -> response.getRolesList().forEach(out::line))
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    out.line(response.getRolesList().stream()
                            .map(role -> " " + GoStrconv.quote(role))
                            .collect(joining("", "\"Roles\" :", "")));
                });
    }

    public static Printable role(String name, AuthRoleGetResponse response) {
        return Printable.of(response, out -> {
                    out.line("Role " + name);
                    out.line("KV Read:");
                    permissions(out, name, response, Permission.Type.READ);
                    out.line("KV Write:");
                    permissions(out, name, response, Permission.Type.WRITE);
                })
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    for (var permission : response.getPermList()) {
                        out.field("PermType", " " + permission.getPermType().name());
                        out.field("Key", GoStrconv.quote(permission.getKey()));
                        out.field("RangeEnd", GoStrconv.quote(permission.getRangeEnd()));
                    }
                });
    }

    private static void permissions(Output out, String role, AuthRoleGetResponse response, Permission.Type type) {
        if (role.equals("root") && response.getPermCount() == 0 && out.has(Feature.CTL_DETAILED_MESSAGES)) {
            out.line("\t[, <open ended>");
        }
        for (var permission : response.getPermList()) {
            if (permission.getPermType() == type || permission.getPermType() == Permission.Type.READWRITE) {
                out.writeRaw(ByteString.copyFromUtf8("\t")
                        .concat(formatRange(permission, out))
                        .concat(ByteString.copyFromUtf8("\n")));
            }
        }
    }

    private static ByteString formatRange(Permission permission, Output out) {
        var key = permission.getKey();
        var end = permission.getRangeEnd();
        if (end.isEmpty()) {
            return key;
        }
        var text = ByteString.copyFromUtf8("[").concat(key).concat(ByteString.copyFromUtf8(", "));
        text = end.equals(RangeEnds.NO_END)
                ? text.concat(ByteString.copyFromUtf8("<open ended>"))
                : text.concat(end).concat(ByteString.copyFromUtf8(")"));
        return end.equals(RangeEnds.prefixEnd(key)) && !(key.isEmpty() && out.has(Feature.CTL_DETAILED_MESSAGES))
                ? text.concat(ByteString.copyFromUtf8(" (prefix ")).concat(key).concat(ByteString.copyFromUtf8(")"))
                : text;
    }
}

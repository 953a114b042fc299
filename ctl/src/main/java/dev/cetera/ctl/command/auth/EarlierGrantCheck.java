package dev.cetera.ctl.command.auth;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.ctl.doctor.ConnectionFlags;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Fails a grant that has not narrowed a permission. A member replaces the earlier grant of a range only if that is the
/// role's first permission with its key, and otherwise keeps both. A revocation removes both. Stateless.
final class EarlierGrantCheck {
    private EarlierGrantCheck() {}

    /// Reads the role after a grant. If that fails it only warns, because the grant has succeeded.
    static void run(Session session, AuthRoleGrantPermissionRequest grant) throws CommandException, IOException {
        var granted = grant.getPerm();
        if (granted.getPermType() == Permission.Type.READWRITE) {
            return;
        }
        var excess = granted.getPermType() == Permission.Type.READ ? "writing" : "reading";
        List<Permission> permissions;
        try {
            var request =
                    AuthRoleGetRequest.newBuilder().setRole(grant.getName()).build();
            permissions =
                    session.callIdempotent(AuthGrpc.getRoleGetMethod(), request).getPermList();
        } catch (CommandException e) {
            session.warn("Warning: the permission was granted, but the role could not be read (" + e.getMessage()
                    + "). Check with 'role get' that no earlier grant of the range allows " + excess);
            return;
        }
        if (permissions.stream()
                .anyMatch(other -> other.getKey().equals(granted.getKey())
                        && other.getRangeEnd().equals(granted.getRangeEnd())
                        && other.getPermType() != granted.getPermType())) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "the permission was added, but an earlier grant of the same range still allows " + excess
                            + ". To allow both, grant readwrite. Otherwise revoke both with this command, and then repeat"
                            + " the grant: " + revocation(session));
        }
    }

    private static String revocation(Session session) {
        var words = new ArrayList<>(session.args());
        words.remove(1); // the permission type
        if (words.stream().anyMatch(word -> word.startsWith("-"))) {
            words.addFirst("--");
        }
        for (var flag : List.of("prefix", "from-key")) {
            if (session.flags().isTrue(flag)) {
                words.addFirst("--" + flag);
            }
        }
        var command = new StringBuilder(session.line().command().root().name())
                .append(" role revoke-permission")
                .append(ConnectionFlags.of(session.flags()));
        words.forEach(word -> command.append(' ').append(quote(word)));
        return command.toString();
    }

    /// Quotes an argument so that a shell restores its bytes, also those that cannot be printed.
    private static String quote(String word) {
        if (RawText.isValidUtf8(word) && FindingsPrinter.escape(word).equals(word)) {
            return ConnectionFlags.quote(word);
        }
        var quoted = new StringBuilder("$'");
        for (byte b : RawText.bytes(word).toByteArray()) {
            boolean isPlain = b >= ' ' && b <= '~' && b != '\'' && b != '\\';
            quoted.append(isPlain ? Character.toString(b) : "\\%03o".formatted(b & 0xff));
        }
        return quoted.append('\'').toString();
    }
}

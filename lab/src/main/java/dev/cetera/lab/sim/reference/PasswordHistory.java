package dev.cetera.lab.sim.reference;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// Every password that each user has had, according to the log. A token must be issued for the password that is current
/// when the log registers the token, regardless of the one current at the time of the request. Confined to the
/// simulation thread.
final class PasswordHistory {
    /// A user's password from the entry at `index` onward.
    private record Password(String user, long index, ByteString hash) {}

    /// All passwords, in log order.
    private final List<Password> passwords = new ArrayList<>();

    /// Records an entry that changed users or roles.
    void record(InternalRaftRequest request, long index) {
        if (request.hasAuthUserAdd()) {
            var added = request.getAuthUserAdd();
            passwords.add(new Password(added.getName(), index, hash(added.getPassword(), added.getHashedPassword())));
        } else if (request.hasAuthUserChangePassword()) {
            var changed = request.getAuthUserChangePassword();
            passwords.add(
                    new Password(changed.getName(), index, hash(changed.getPassword(), changed.getHashedPassword())));
        }
    }

    /// Returns the stored hash of a password.
    ///
    /// @param hashed the Base64 hash from the request; empty if each member hashes the password itself
    private static ByteString hash(String password, String hashed) {
        return hashed.isEmpty()
                ? PlainPasswordHasher.INSTANCE.hash(password)
                : ByteString.copyFrom(Base64.getDecoder().decode(hashed));
    }

    /// Checks every token that a client received.
    void check(History history) {
        for (var operation : history.operations()) {
            if (operation.request() instanceof AuthenticateRequest login
                    && operation.outcome() instanceof Outcome.Succeeded(AuthenticateResponse response)) {
                check(operation, login, response.getToken());
            }
        }
    }

    private void check(Operation operation, AuthenticateRequest login, String token) {
        long index = Long.parseLong(token.substring(token.indexOf('.') + 1));
        boolean matches = passwords.stream()
                .filter(password -> password.user().equals(login.getName()) && password.index() <= index)
                .reduce((_, last) -> last)
                .filter(password -> PlainPasswordHasher.INSTANCE.matches(password.hash(), login.getPassword()))
                .isPresent();
        ReferenceLog.check(matches, () -> operation + " got a token with entry " + index + " for an outdated password");
    }
}

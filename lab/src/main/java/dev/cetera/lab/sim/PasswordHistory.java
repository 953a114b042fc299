package dev.cetera.lab.sim;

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
    /// A user's from the entry at `index` on.
    private record Password(String user, long index, ByteString hash) {}

    /// In the order of the log.
    private final List<Password> all = new ArrayList<>();

    /// The entry at `index` has changed something of users or roles.
    void changed(InternalRaftRequest request, long index) {
        if (request.hasAuthUserAdd()) {
            var added = request.getAuthUserAdd();
            all.add(new Password(added.getName(), index, hash(added.getPassword(), added.getHashedPassword())));
        } else if (request.hasAuthUserChangePassword()) {
            var changed = request.getAuthUserChangePassword();
            all.add(new Password(changed.getName(), index, hash(changed.getPassword(), changed.getHashedPassword())));
        }
    }

    /// @param hashed in base64, in the place of the password; empty where each member hashes for itself
    private static ByteString hash(String password, String hashed) {
        return hashed.isEmpty()
                ? PlainPasswordHasher.INSTANCE.hash(password)
                : ByteString.copyFrom(Base64.getDecoder().decode(hashed));
    }

    /// Looks at what clients were told.
    void check(History history) {
        for (var operation : history.operations()) {
            if (operation.request() instanceof AuthenticateRequest login
                    && operation.outcome() instanceof Outcome.Answered(AuthenticateResponse response)) {
                check(operation, login, response.getToken());
            }
        }
    }

    private void check(Operation operation, AuthenticateRequest login, String token) {
        long index = Long.parseLong(token.substring(token.indexOf('.') + 1));
        boolean fits = all.stream()
                .filter(one -> one.user().equals(login.getName()) && one.index() <= index)
                .reduce((_, last) -> last)
                .filter(one -> PlainPasswordHasher.INSTANCE.matches(one.hash(), login.getPassword()))
                .isPresent();
        ReferenceLog.check(
                fits, () -> operation + " got a token with entry " + index + ", and had another password then");
    }
}

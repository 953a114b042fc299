package dev.cetera.ctl.command.auth;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.InputLines;
import dev.cetera.ctl.session.PasswordPrompt;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoSpace;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;

/// Reads the password that `user add` or `user passwd` sets. With `--interactive=false`, etcdctl takes the first word
/// of standard input, even an empty one. Input that this would cut is refused. Stateless.
final class NewPassword {
    static final String EMPTY_FOR_NEW_USER =
            "empty password; give one with --new-user-password, or use --no-password for a user with a certificate";

    private NewPassword() {}

    /// Returns a password with which no client can log in.
    static String unknown() {
        return UUID.randomUUID().toString();
    }

    static String ofNewUser(Session session, String user) throws CommandException, IOException {
        var password = read(session, user, "give it with --new-user-password");
        if (!password.isEmpty()) {
            return password;
        }
        // An unset variable comes through a pipe. At a terminal, an empty line is how etcd's own tests, and scripts
        // for etcdctl 3.3, create a user with a certificate.
        session.require(session.terminal().console().get().isPresent(), EMPTY_FOR_NEW_USER);
        session.warn("Warning: empty password; this user cannot log in with a password until 'user passwd' sets one");
        return unknown();
    }

    static String ofExistingUser(Session session, String user) throws CommandException, IOException {
        var password = read(session, user, "omit --interactive=false, and give it twice, on two lines");
        session.require(!password.isEmpty(), "empty password; the first line of standard input must have one");
        return password;
    }

    /// @param remedy how to set a password that has spaces
    private static String read(Session session, String user, String remedy) throws CommandException, IOException {
        if (session.flags().isTrue("interactive")) {
            return session.passwords().readNewPassword(user);
        }
        var input = new InputLines(session.terminal());
        var password = PasswordPrompt.requireUtf8(GoSpace.trim(Objects.requireNonNullElse(input.next(), "")));
        session.require(
                password.chars().noneMatch(GoSpace::isSpace),
                "the password on standard input would be cut at its first space; " + remedy);
        var _ = session.target(); // the next line may be the password of --user
        var further = input.pendingText();
        // A script that was written for the prompt repeats the password.
        session.require(
                further == null || further.equals(password),
                "standard input has a further line, which would be ignored; give the password as one line");
        return password;
    }
}

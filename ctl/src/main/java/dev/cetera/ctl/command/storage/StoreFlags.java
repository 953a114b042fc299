package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.IoErrors;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/// Reads the flags and arguments that name a store and its keys.
final class StoreFlags {
    private StoreFlags() {}

    /// Opens a directory or an S3 URL, and closes it with the session.
    static ObjectStore store(Session session, String location) throws CommandException, IOException {
        try {
            return closeWithSession(
                    session,
                    ObjectStore.forLocation(location, session.terminal().environment()));
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }

    /// Closes a resource that holds no unsaved data with the session.
    static <T extends Closeable> T closeWithSession(Session session, T resource) {
        session.onClose(() -> {
            try {
                resource.close();
            } catch (IOException e) {
                session.warn("Warning: " + IoErrors.describe(e));
            }
        });
        return resource;
    }

    static Encryption encryption(Session session) throws CommandException {
        var flags = session.flags();
        // `age-keygen -y` prints one line for each key of a file.
        var recipients = flags.list("encrypt-to").stream()
                .flatMap(String::lines)
                .map(String::strip)
                .toList();
        // An unset shell variable must not turn encryption off.
        session.require(!flags.isSet("encrypt-to") || !recipients.isEmpty(), "--encrypt-to: expected a public key");
        try {
            return Encryption.forRecipients(recipients);
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments("--encrypt-to: " + e.getMessage());
        }
    }

    static Decryption decryption(Session session) throws CommandException {
        var files = session.flags().list("identity");
        // The messages below quote the file's name.
        session.require(
                files.stream().noneMatch(file -> file.contains(Decryption.IDENTITY_PREFIX)),
                "--identity: got a private key; give the name of the file that holds it");
        try {
            return Decryption.ofIdentityFiles(
                    files.stream().map(Path::of).toList(), session.terminal().in());
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments("--identity " + e.getMessage());
        } catch (IOException e) {
            throw CommandException.badArguments("--identity " + IoErrors.describe(e));
        }
    }
}

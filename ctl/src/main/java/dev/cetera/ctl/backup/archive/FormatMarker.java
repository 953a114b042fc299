package dev.cetera.ctl.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.FileNames;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.Optional;

/// The object that names an archive's format and says whether it is encrypted. Neither ever changes, so a forgotten
/// flag cannot add plain data to an encrypted backup. Stateless.
final class FormatMarker {
    static final String NAME = "backup.format";

    private static final String PLAIN = "cetera backup format 2, plain\n";
    private static final String ENCRYPTED = "cetera backup format 2, age\n";
    private static final int MAX_BYTES = 64;

    private FormatMarker() {}

    /// Returns the marker's text, if there is one.
    ///
    /// @throws BackupException if it names another format
    static Optional<String> read(ObjectStore store) throws IOException {
        if (!store.list(NAME, "").contains(NAME)) {
            return Optional.empty();
        }
        var text = new String(store.readStart(NAME, MAX_BYTES), UTF_8);
        if (!text.equals(PLAIN) && !text.equals(ENCRYPTED)) {
            throw new BackupException(store.location() + "/" + NAME + " reads " + GoStrconv.quote(text.strip())
                    + ", and this version of ceteractl reads formats 1 and 2");
        }
        return Optional.of(text);
    }

    /// Creates the marker if it is absent, and tests that the store refuses to create it again.
    ///
    /// @throws BackupException if the store has another kind of backup, or no conditional writes
    static void ensure(ObjectStore store, boolean encrypted) throws IOException {
        var expected = encrypted ? ENCRYPTED : PLAIN;
        var source = ObjectStore.Source.of(expected.getBytes(UTF_8), expected.length());
        var actual = read(store);
        if (actual.isEmpty()) {
            if (store.list("0", "").stream().anyMatch(FileNames::matches)) {
                throw new BackupException(store.location()
                        + " holds an unencrypted backup directory of format 1; record to an empty location");
            }
            actual = store.create(NAME, source) ? Optional.of(expected) : read(store);
        }
        if (!actual.equals(Optional.of(expected))) {
            throw new BackupException(store.location()
                    + (encrypted
                            ? " holds an unencrypted backup; record an encrypted one to an empty location"
                            : " holds an encrypted backup; give its recipients with --encrypt-to"));
        }
        if (store.create(NAME, source)) {
            throw new BackupException(store.location() + " ignores conditional writes (If-None-Match), without"
                    + " which two recorders could overwrite each other's log");
        }
    }
}

package dev.cetera.logs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The owner, group and mode of a log file. Immutable.
///
/// @param attributes null on a file system that has none
record FileAccess(@Nullable PosixFileAttributes attributes) {
    private static final Set<PosixFilePermission> GROUP_PERMISSIONS =
            Set.of(PosixFilePermission.GROUP_READ, PosixFilePermission.GROUP_WRITE, PosixFilePermission.GROUP_EXECUTE);

    /// What this process needs to write the file, and later to compress it.
    private static final Set<PosixFilePermission> OWNER_PERMISSIONS =
            Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    static FileAccess of(Path file) throws IOException {
        var view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        return new FileAccess(view == null ? null : view.readAttributes());
    }

    /// Gives a new file as much of this access as the process may. Logging goes on without the rest.
    void applyTo(Path file) {
        var view = Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (attributes == null || view == null) {
            return;
        }
        var permissions = new HashSet<>(attributes.permissions());
        try {
            view.setGroup(attributes.group());
        } catch (IOException _) {
            // They were meant for another group.
            permissions.removeAll(GROUP_PERMISSIONS);
        }
        // The mode comes first: without CAP_FOWNER, root cannot change it in another user's file.
        permissions.addAll(OWNER_PERMISSIONS);
        try {
            view.setPermissions(permissions);
        } catch (IOException _) {
            // Some file systems have one mode for all files.
        }
        try {
            view.setOwner(attributes.owner());
        } catch (IOException _) {
            // The file stays this process's, which may have written the old one as a member of its group.
        }
    }
}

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
        try {
            view.setOwner(attributes.owner());
        } catch (IOException _) {
            // The file stays this process's, which may have written the old one as a member of its group.
            permissions.add(PosixFilePermission.OWNER_READ);
            permissions.add(PosixFilePermission.OWNER_WRITE);
        }
        try {
            view.setPermissions(permissions);
        } catch (IOException _) {
            // Some file systems have one mode for all files.
        }
    }
}

package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Gives the files that root creates the owner of the directory `member`, so that the service's user can start after
/// one start as root. etcd creates no file in a short run, but this program does, such as those of the key index.
///
/// That user may have placed links in the directory. So only a new entry changes its owner, and only in a directory
/// that the same user owns. Immutable.
public final class MemberOwner {
    private static final MemberOwner NONE = new MemberOwner(null);

    /// The attributes of `member`, or null if new files keep their owner.
    private final @Nullable PosixFileAttributes member;

    private MemberOwner(@Nullable PosixFileAttributes member) {
        this.member = member;
    }

    /// Reads the owner. The result does nothing unless the process is root's and the directory is another user's.
    public static MemberOwner of(Path memberDir) {
        try {
            return Posix.AVAILABLE && !Files.getAttribute(memberDir, "unix:uid").equals(0) && Posix.isRoot()
                    ? new MemberOwner(Files.readAttributes(memberDir, PosixFileAttributes.class))
                    : NONE;
        } catch (IOException _) {
            return NONE; // a new member belongs to the user who starts it, as in etcd
        }
    }

    /// Changes the owner of a file or directory that this process has just created.
    public void assignTo(Path created) {
        if (member == null) {
            return;
        }
        // The check and the change use one descriptor of the directory, whatever happens to its path.
        try (var stream = Files.newDirectoryStream(created.toAbsolutePath().resolveSibling("."))) {
            if (stream instanceof SecureDirectoryStream<Path> directory
                    && directory
                            .getFileAttributeView(PosixFileAttributeView.class)
                            .getOwner()
                            .equals(member.owner())) {
                var entry = directory.getFileAttributeView(
                        created.getFileName(), PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
                var creator = entry.getOwner();
                entry.setGroup(member.group());
                entry.setOwner(member.owner());
                if (!Files.isWritable(created)) {
                    // In a container, root may lack CAP_DAC_OVERRIDE.
                    Files.getFileAttributeView(created, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                            .setOwner(creator);
                }
            }
        } catch (IOException _) {
            // Root may lack CAP_CHOWN, as on NFS. The member works, as etcd does there.
        }
    }

    /// Returns a disk that calls [#assignTo] for everything that it creates on a real disk.
    public Disk decorate(Disk disk) {
        return member == null ? disk : new AssigningDisk(disk);
    }

    private final class AssigningDisk extends ForwardingDisk {
        AssigningDisk(Disk disk) {
            super(disk);
        }

        @Override
        public DiskFile open(Path path, OpenMode mode) throws IOException {
            boolean creates = mode == OpenMode.CREATE_NEW || (mode == OpenMode.CREATE && isAbsent(path));
            var file = super.open(path, mode);
            if (creates) {
                assignTo(path);
            }
            return file;
        }

        @Override
        public void createDirectories(Path directory) throws IOException {
            var missing = new ArrayDeque<Path>();
            for (var path = directory; path != null && isAbsent(path); path = path.getParent()) {
                missing.addFirst(path);
            }
            super.createDirectories(directory);
            missing.forEach(MemberOwner.this::assignTo);
        }

        private static boolean isAbsent(Path path) {
            return Files.notExists(path, LinkOption.NOFOLLOW_LINKS);
        }
    }
}

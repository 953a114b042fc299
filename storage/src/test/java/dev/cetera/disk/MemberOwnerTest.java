package dev.cetera.disk;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberOwnerTest {
    private static final int SERVICE_UID = 61234;
    private static final int SERVICE_GID = 61235;
    private static final String SERVICE = SERVICE_UID + ":" + SERVICE_GID;
    private static final String ROOT = "0:0";

    @TempDir
    Path directory;

    private Path member;
    private Disk disk;

    @BeforeEach
    void createMemberOfAnotherUser() throws IOException {
        assumeTrue(Posix.AVAILABLE && Posix.isRoot(), "only root can give a file away");
        member = Files.createDirectories(directory.resolve("data/member"));
        Files.setAttribute(member, "unix:uid", SERVICE_UID);
        Files.setAttribute(member, "unix:gid", SERVICE_GID);
        disk = MemberOwner.of(member).decorate(Disk.real());
    }

    private static String owner(Path path) throws IOException {
        return Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS) + ":"
                + Files.getAttribute(path, "unix:gid", NOFOLLOW_LINKS);
    }

    @Test
    void newFilesAndDirectoriesGetTheOwnerOfMember() throws IOException {
        disk.createDirectories(member.resolve("a/b"));
        disk.open(member.resolve("a/b/new"), OpenMode.CREATE_NEW).close();
        disk.open(member.resolve("file"), OpenMode.CREATE).close();

        for (var name : new String[] {"a", "a/b", "a/b/new", "file"}) {
            assertThat(owner(member.resolve(name))).as(name).isEqualTo(SERVICE);
        }
    }

    @Test
    void existingEntriesKeepTheirOwner() throws IOException {
        var file = Files.createFile(member.resolve("file"));
        var subdirectory = Files.createDirectory(member.resolve("directory"));

        disk.open(file, OpenMode.CREATE).close();
        disk.createDirectories(subdirectory);

        assertThat(owner(file)).isEqualTo(ROOT);
        assertThat(owner(subdirectory)).isEqualTo(ROOT);
    }

    @Test
    void nothingBehindALinkToRootsDirectoryChangesItsOwner() throws IOException {
        var outside = Files.createDirectory(directory.resolve("outside"));
        Files.createFile(outside.resolve("existing"));
        Files.createSymbolicLink(member.resolve("existing"), outside.resolve("existing"));
        Files.createSymbolicLink(member.resolve("dangling"), outside.resolve("dangling"));
        Files.createSymbolicLink(member.resolve("index"), outside);

        disk.open(member.resolve("existing"), OpenMode.CREATE).close();
        disk.open(member.resolve("dangling"), OpenMode.CREATE).close();
        disk.createDirectories(member.resolve("index/directory"));
        disk.open(member.resolve("index/run"), OpenMode.CREATE_NEW).close();

        for (var name : new String[] {"", "existing", "dangling", "directory", "run"}) {
            assertThat(owner(outside.resolve(name))).as(name).isEqualTo(ROOT);
        }
    }

    @Test
    void dataDirectoryMayBeALink() throws IOException {
        var linked = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("data"))
                .resolve("member");

        MemberOwner.of(linked)
                .decorate(Disk.real())
                .open(linked.resolve("file"), OpenMode.CREATE)
                .close();

        assertThat(owner(member.resolve("file"))).isEqualTo(SERVICE);
    }

    @Test
    void aNewMemberBelongsToRoot() throws IOException {
        var newMember = member.resolve("new.etcd/member");

        MemberOwner.of(newMember).decorate(Disk.real()).createDirectories(newMember);

        assertThat(owner(newMember)).isEqualTo(ROOT);
    }
}

package dev.cetera.paths;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NewPathsTest {
    @TempDir
    private Path directory;

    @Test
    void pathWithLeftoversIsRefusedUntilItHoldsAFile() throws IOException {
        var faults = Map.of(
                "\"/a/data\"", "quotes",
                "'b'", "quotes",
                "\"c\".etcd", "quotes",
                "d\r", "a carriage return",
                "e\r.etcd", "a carriage return",
                "f\n", "a control character",
                "g ", "white space",
                " /h/data", "white space",
                "i /data", "white space",
                "j # the data", "a comment");
        for (var fault : faults.entrySet()) {
            var path = directory.resolve(fault.getKey());
            assertRefused(path, fault.getValue());
            Files.createDirectories(path);
            assertRefused(path, fault.getValue());

            Files.createFile(Files.createDirectory(path.resolve("member")).resolve("db"));
            NewPaths.check("--data-dir", path);
            NewPaths.check("--wal-dir", path.resolve("member/wal"));
        }
    }

    private static void assertRefused(Path path, String fault) {
        assertThatIOException()
                .isThrownBy(() -> NewPaths.check("--data-dir", path))
                .withMessageStartingWith("--data-dir \"")
                .withMessageContaining(" has " + fault);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "/", "../data", "/absent/My Data/it's here/", "default.etcd", "copy #2"})
    void ordinaryPathIsAccepted(String path) {
        assertThatCode(() -> NewPaths.check("--data-dir", Path.of(path))).doesNotThrowAnyException();
    }
}

package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IoErrorsTest {
    @TempDir
    Path temp;

    /// The system's error text depends on the locale.
    @Test
    void aFileThatCanNotBeOpenedIsToldWithItsPathAndWhy() {
        var missing = temp.resolve("missing");
        var bySystem =
                catchThrowableOfType(NoSuchFileException.class, () -> new RealDisk(true).open(missing, OpenMode.READ));
        assertThat(bySystem).hasMessageStartingWith(missing + ": ");
        assertThat(IoErrors.of(bySystem)).isEqualTo(bySystem.getMessage());

        var byJdk = catchThrowableOfType(NoSuchFileException.class, () -> new RealDisk(false).size(missing));
        assertThat(IoErrors.of(byJdk)).isEqualTo(missing + ": no such file or directory");
        assertThat(IoErrors.of(new AccessDeniedException("db"))).isEqualTo("db: permission denied");
        assertThat(IoErrors.of(new IOException("broken"))).isEqualTo("broken");
    }
}

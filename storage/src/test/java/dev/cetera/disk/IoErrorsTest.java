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
    void errorMessageHasPathAndReason() {
        var missing = temp.resolve("missing");
        var posixError =
                catchThrowableOfType(NoSuchFileException.class, () -> new RealDisk(true).open(missing, OpenMode.READ));
        assertThat(posixError).hasMessageStartingWith(missing + ": ");
        assertThat(IoErrors.describe(posixError)).isEqualTo(posixError.getMessage());

        var jdkError = catchThrowableOfType(NoSuchFileException.class, () -> new RealDisk(false).size(missing));
        assertThat(IoErrors.describe(jdkError)).isEqualTo(missing + ": no such file or directory");
        assertThat(IoErrors.describe(new AccessDeniedException("db"))).isEqualTo("db: permission denied");
        assertThat(IoErrors.describe(new IOException("broken"))).isEqualTo("broken");
    }
}

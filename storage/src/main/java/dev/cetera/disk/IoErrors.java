package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;

/// Formats I/O failures for operators. For the most common file errors, the JDK's message holds only the path, and the
/// exception type gives the reason.
public final class IoErrors {
    private IoErrors() {}

    public static String describe(IOException error) {
        var message = String.valueOf(error.getMessage());
        if (error instanceof FileSystemException fileError && fileError.getReason() != null) {
            return message;
        }
        return switch (error) {
            case AccessDeniedException _ -> message + ": permission denied";
            case NoSuchFileException _ -> message + ": no such file or directory";
            case FileAlreadyExistsException _ -> message + ": file exists";
            default -> message;
        };
    }

    /// Names the locale if that is why the JVM cannot encode a path.
    public static String describe(InvalidPathException error) {
        boolean isUtf8 = "UTF-8".equals(System.getProperty("native.encoding"));
        return "cannot use the path " + error.getInput() + ": "
                + (isUtf8 ? error.getReason() : "install the locale C.UTF-8, or use an ASCII path");
    }

    /// Adds the remedy to a failure to write in the temporary directory.
    public static IOException ofTemporaryFile(IOException error) {
        return new IOException(describe(error) + "; set TMPDIR to a writable directory with free space", error);
    }
}

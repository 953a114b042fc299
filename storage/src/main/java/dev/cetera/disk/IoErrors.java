package dev.cetera.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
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
}

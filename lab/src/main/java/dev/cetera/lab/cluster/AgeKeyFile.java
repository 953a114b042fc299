package dev.cetera.lab.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// A key pair from the real `age-keygen`.
///
/// @param file holds the private key
public record AgeKeyFile(Path file, String recipient) {
    public static AgeKeyFile create(Path file) throws IOException, InterruptedException {
        var keygen = ReferencePrograms.path("age", "age-keygen").toString();
        int exitCode = new ProcessBuilder(keygen, "-o", file.toString()).start().waitFor();
        var recipient = Pattern.compile("age1\\w+").matcher(exitCode == 0 ? Files.readString(file) : "");
        if (!recipient.find()) {
            throw new IOException("age-keygen wrote no key to " + file + "; exit code " + exitCode);
        }
        return new AgeKeyFile(file, recipient.group());
    }
}

package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;

/// A new age key pair, with its private key in a file.
public record AgeKey(String recipient, Path file) {
    public static AgeKey generate(Path directory) throws IOException, GeneralSecurityException {
        var pair = new X25519KeyPairGenerator().generateKeyPair();
        var file = Files.createTempFile(directory, "key-", ".txt");
        Files.writeString(file, "# a comment\n\n" + new String(pair.getPrivate().getEncoded(), UTF_8) + "\n");
        return new AgeKey(new String(pair.getPublic().getEncoded(), UTF_8), file);
    }

    public Encryption encryption() {
        return Encryption.forRecipients(List.of(recipient));
    }

    public Decryption decryption() throws IOException {
        return Decryption.ofIdentityFiles(List.of(file));
    }
}

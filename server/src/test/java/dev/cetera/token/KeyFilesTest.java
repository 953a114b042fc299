package dev.cetera.token;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.tls.WithEachCryptoProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@WithEachCryptoProvider
class KeyFilesTest {
    @Test
    void invalidBase64IsReportedWithTheFile(@TempDir Path directory) throws IOException {
        var file = directory.resolve("key.pem");
        Files.writeString(file, "-----BEGIN PUBLIC KEY-----\nAAAAA\n-----END PUBLIC KEY-----\n");
        assertThatThrownBy(() -> KeyFiles.publicKey(file.toString()))
                .isInstanceOf(IOException.class)
                .hasMessage("failed to parse public key (" + file + "): the file contains no PEM-encoded key");
        assertThatThrownBy(() -> KeyFiles.privateKey(file.toString()))
                .isInstanceOf(IOException.class)
                .hasMessage("failed to parse private key (" + file + "): the file contains no PEM-encoded key");
    }
}

package dev.cetera.ctl.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EncryptionTest {
    private static final Path NAME = Path.of("object");

    @Test
    void sizesAroundAChunkRoundTripAndTruncationIsDetected(@TempDir Path directory) throws Exception {
        var key = AgeKey.generate(directory);
        var encryption =
                Encryption.forRecipients(List.of(AgeKey.generate(directory).recipient(), key.recipient()));
        var decryption = key.decryption();
        int overhead = encrypt(encryption, new byte[0]).length;
        for (int size : new int[] {1, 65_551 - overhead, 65_552 - overhead, 65_553 - overhead, 65_536, 131_072}) {
            var plain = new byte[size];
            new Random(size).nextBytes(plain);
            var stored = encrypt(encryption, plain);
            assertThat(decryption.open(NAME, new ByteArrayInputStream(stored)).readAllBytes())
                    .isEqualTo(plain);
            for (int length : new int[] {30, overhead - 16, stored.length - 1, Math.max(25, stored.length - 65_552)}) {
                var truncated = new ByteArrayInputStream(stored, 0, length);
                assertThatThrownBy(() -> decryption.open(NAME, truncated).readAllBytes())
                        .as("%d of %d bytes", length, stored.length)
                        .isInstanceOfAny(CorruptionException.class, WrongIdentityException.class);
            }
        }
    }

    @Test
    void identityFileMayBeInUtf16OrHaveACommentInLatin1(@TempDir Path directory) throws Exception {
        var key = AgeKey.generate(directory);
        var stored = encrypt(Encryption.forRecipients(List.of(key.recipient())), new byte[] {7});
        var text = "# clé\r\n" + Files.readString(key.file());
        for (var content :
                List.of(text.getBytes(StandardCharsets.UTF_16), text.getBytes(StandardCharsets.ISO_8859_1))) {
            Files.write(key.file(), content);
            assertThat(key.decryption()
                            .open(NAME, new ByteArrayInputStream(stored))
                            .readAllBytes())
                    .containsExactly(7);
        }
    }

    private static byte[] encrypt(Encryption encryption, byte[] plain) throws IOException {
        var out = new ByteArrayOutputStream();
        encryption.encrypt(sink -> sink.write(plain)).writeTo(out);
        return out.toByteArray();
    }

    @Test
    void invalidKeysAreRefusedWithoutQuotingAPrivateOne(@TempDir Path directory) throws Exception {
        var key = AgeKey.generate(directory);
        var secret = Files.readAllLines(key.file()).getLast();
        assertThatThrownBy(() -> Encryption.forRecipients(List.of(secret))).hasMessageNotContaining(secret);
        for (var text : List.of("", "age1", key.recipient() + "q", "ssh-ed25519 AAAA")) {
            assertThatThrownBy(() -> Encryption.forRecipients(List.of(text)))
                    .hasMessageContaining("not an X25519 public key");
        }
        for (var text : List.of("", key.recipient(), secret + "Q")) {
            Files.writeString(key.file(), text);
            assertThatThrownBy(key::decryption)
                    .hasMessageContaining("expected private keys")
                    .hasMessageNotContaining(secret);
        }
    }
}

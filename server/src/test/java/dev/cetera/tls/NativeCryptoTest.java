package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.crypto.NativeCrypto;
import dev.cetera.crypto.NativeCrypto.Scope;
import java.nio.ByteBuffer;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated
@EnabledOnOs(OS.LINUX)
final class NativeCryptoTest {
    private static final String GCM = "AES/GCM/NoPadding";
    private static final int TAG_BYTES = 16;

    @AfterEach
    void uninstall() {
        Security.removeProvider(NativeCrypto.PROVIDER_NAME);
    }

    @ParameterizedTest
    @CsvSource({"SIGNATURES_AND_CIPHER, false", "SIGNATURES_AND_DATA, true"})
    void onlyTheAlgorithmsOfTheScopeAreNative(Scope scope, boolean isHashNative) throws Exception {
        Security.removeProvider(NativeCrypto.PROVIDER_NAME);
        assertThat(NativeCrypto.install(scope)).isEmpty();

        for (var algorithm : new String[] {"RSASSA-PSS", "SHA256withRSA", "SHA384withECDSA", "Ed25519"}) {
            assertThat(isNative(Signature.getInstance(algorithm).getProvider()))
                    .as(algorithm)
                    .isTrue();
        }
        assertThat(isNative(KeyPairGenerator.getInstance("EC").getProvider())).isTrue();
        assertThat(isNative(KeyFactory.getInstance("EC").getProvider())).isTrue();
        assertThat(Cipher.getInstance(GCM).getProvider().getName()).isEqualTo(NativeCrypto.PROVIDER_NAME);
        assertThat(isNative(MessageDigest.getInstance("SHA-256").getProvider())).isEqualTo(isHashNative);
        assertThat(isNative(KeyAgreement.getInstance("ECDH").getProvider())).isFalse();
        assertThat(isNative(Mac.getInstance("HmacSHA256").getProvider())).isFalse();
        assertThat(isNative(new SecureRandom().getProvider())).isFalse();
    }

    /// TLS encrypts and decrypts in place, in the buffers of the transport.
    @ParameterizedTest
    @CsvSource({"true, 0", "true, 1", "true, 16385", "false, 0", "false, 16385"})
    void recordsEqualThoseOfTheJdk(boolean isDirect, int length) throws Exception {
        assertThat(NativeCrypto.install(Scope.SIGNATURES_AND_CIPHER)).isEmpty();
        var plain = new byte[length];
        new Random(1).nextBytes(plain);
        var sealed =
                init(Cipher.getInstance(GCM, "SunJCE"), Cipher.ENCRYPT_MODE).doFinal(plain);

        assertThat(inPlace(Cipher.ENCRYPT_MODE, plain, isDirect)).isEqualTo(sealed);
        assertThat(inPlace(Cipher.DECRYPT_MODE, sealed, isDirect)).isEqualTo(plain);
        sealed[0] ^= 1;
        assertThatThrownBy(() -> inPlace(Cipher.DECRYPT_MODE, sealed, isDirect))
                .isInstanceOf(AEADBadTagException.class);
    }

    @Test
    void shortOutputLeavesTheInputUnread() throws Exception {
        assertThat(NativeCrypto.install(Scope.SIGNATURES_AND_CIPHER)).isEmpty();
        var cipher = init(Cipher.getInstance(GCM), Cipher.ENCRYPT_MODE);
        var input = ByteBuffer.allocateDirect(100);

        assertThatThrownBy(() -> cipher.doFinal(input, ByteBuffer.allocate(100)))
                .isInstanceOf(ShortBufferException.class);
        assertThat(cipher.doFinal(input, ByteBuffer.allocate(100 + TAG_BYTES))).isEqualTo(100 + TAG_BYTES);
    }

    private static byte[] inPlace(int mode, byte[] input, boolean isDirect) throws Exception {
        int offset = 5;
        int capacity = offset + input.length + TAG_BYTES;
        var buffer = isDirect ? ByteBuffer.allocateDirect(capacity) : ByteBuffer.allocate(capacity);
        buffer.put(offset, input).position(offset);
        var source = buffer.slice(offset, input.length);
        var cipher = init(Cipher.getInstance(GCM), mode);
        var output = new byte[cipher.doFinal(source, buffer)];
        assertThat(cipher.getProvider().getName()).isEqualTo(NativeCrypto.PROVIDER_NAME);
        assertThat(source.remaining()).isZero();
        assertThat(buffer.position()).isEqualTo(offset + output.length);
        buffer.get(offset, output);
        return output;
    }

    private static Cipher init(Cipher cipher, int mode) throws Exception {
        cipher.init(mode, new SecretKeySpec(new byte[16], "AES"), new GCMParameterSpec(8 * TAG_BYTES, new byte[12]));
        cipher.updateAAD(new byte[] {23, 3, 3});
        return cipher;
    }

    private static boolean isNative(Provider provider) {
        return provider.getName().equals("AmazonCorrettoCryptoProvider");
    }
}

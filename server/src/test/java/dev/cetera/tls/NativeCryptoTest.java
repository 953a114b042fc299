package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.crypto.NativeCrypto;
import dev.cetera.crypto.NativeCrypto.Scope;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated
@EnabledOnOs(OS.LINUX)
final class NativeCryptoTest {
    @AfterEach
    void uninstall() {
        Security.removeProvider(NativeCrypto.PROVIDER_NAME);
    }

    @ParameterizedTest
    @CsvSource({"SIGNATURES, false", "SIGNATURES_AND_DATA, true"})
    void onlyTheAlgorithmsOfTheScopeAreNative(Scope scope, boolean isDataNative) throws Exception {
        Security.removeProvider(NativeCrypto.PROVIDER_NAME);
        assertThat(NativeCrypto.install(scope)).isEmpty();

        for (var algorithm : new String[] {"RSASSA-PSS", "SHA256withRSA", "SHA384withECDSA", "Ed25519"}) {
            assertThat(isNative(Signature.getInstance(algorithm).getProvider()))
                    .as(algorithm)
                    .isTrue();
        }
        assertThat(isNative(KeyPairGenerator.getInstance("EC").getProvider())).isTrue();
        assertThat(isNative(KeyFactory.getInstance("EC").getProvider())).isTrue();
        assertThat(isNative(Cipher.getInstance("AES/GCM/NoPadding").getProvider()))
                .isEqualTo(isDataNative);
        assertThat(isNative(MessageDigest.getInstance("SHA-256").getProvider())).isEqualTo(isDataNative);
        assertThat(isNative(KeyAgreement.getInstance("ECDH").getProvider())).isFalse();
        assertThat(isNative(Mac.getInstance("HmacSHA256").getProvider())).isFalse();
        assertThat(isNative(new SecureRandom().getProvider())).isFalse();
    }

    private static boolean isNative(Provider provider) {
        return provider.getName().equals("AmazonCorrettoCryptoProvider");
    }
}

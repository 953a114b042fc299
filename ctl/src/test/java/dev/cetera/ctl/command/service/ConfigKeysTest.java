package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ConfigKeysTest {
    @Test
    void keysAreFoundInEveryNotation() throws IOException {
        var keys = ConfigKeys.read("""
                # cluster-ca: comment
                Client-CRL-File: "a.crl"
                peer-crl-file: null
                template: &tls {allowed-cn: [a, b]}
                peer-transport-security:
                  <<: *tls
                  allowed-hostname: []
                ---
                host-whitelist: second document
                """);

        assertThat(keys)
                .containsEntry("client-crl-file", "a.crl")
                .containsEntry("peer-crl-file", "")
                .containsEntry("peer-transport-security.allowed-cn", "a,b")
                .containsEntry("peer-transport-security.allowed-hostname", "")
                .doesNotContainKeys("cluster-ca", "host-whitelist");
    }

    @Test
    void anErrorDoesNotQuoteTheFile() {
        assertThatThrownBy(() -> ConfigKeys.read("discovery-password: \"secret"))
                .isInstanceOf(IOException.class)
                .hasMessageNotContaining("secret");
    }
}

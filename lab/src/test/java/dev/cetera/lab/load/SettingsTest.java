package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class SettingsTest {
    @Test
    void invalidValueErrorNamesTheOptionAndTheExpectedRange() {
        assertThatThrownBy(() -> settings(0, 8, 100)).hasMessage("--clients 0: expected at least 1");
        assertThatThrownBy(() -> settings(1, 3, 100)).hasMessage("--key-size 3: expected at least 4");
        assertThatThrownBy(() -> settings(1, 4, 100_000))
                .hasMessage("--keys 100000: too many for keys of 4 hexadecimal digits");
    }

    private static Settings settings(int clients, int keySize, int keys) {
        return new Settings(clients, 1, 0, keySize, 10, keys, 1, 1);
    }
}

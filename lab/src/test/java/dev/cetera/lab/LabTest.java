package dev.cetera.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class LabTest {
    @Test
    void labErrorExitsWith3() {
        assertThat(Lab.run("fuzz", "--target=snap", "--replay=no-such-file")).isEqualTo(3);
    }
}

package dev.cetera.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Signatures;
import org.junit.jupiter.api.Test;

/// Programs written against this module at commit 6b7a59f8 still compile and link.
class ReleasedApiTest {
    @Test
    void theReleasedApiIsIntact() throws Exception {
        assertThat(Signatures.breakingChangesOf(
                        ReleasedApiTest.class,
                        CeteraCluster.class,
                        CeteraMember.class,
                        CeteraTest.class,
                        Endpoints.class))
                .isEmpty();
    }
}

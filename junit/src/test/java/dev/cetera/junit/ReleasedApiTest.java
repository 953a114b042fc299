package dev.cetera.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Signatures;
import org.junit.jupiter.api.Test;

/// Programs written against this module at a released commit still compile and link. It did not exist at
/// 441248d. The baseline omits the client's types, which `JavaApiTest` in `lab` checks.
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

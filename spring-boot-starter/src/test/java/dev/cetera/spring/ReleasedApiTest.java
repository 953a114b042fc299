package dev.cetera.spring;

import dev.cetera.testkit.ReleasedApi;
import org.junit.jupiter.api.Test;

/// Programs written against the released API of this module still compile and link. `JavaApiTest` in `lab` checks the
/// client's types.
class ReleasedApiTest {
    @Test
    void theReleasedApiIsIntact() throws Exception {
        ReleasedApi.assertCompatible(
                "spring-api", CeteraAutoConfiguration.class, CeteraClientCustomizer.class, CeteraProperties.class);
    }
}

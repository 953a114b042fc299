package dev.cetera.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ResourceTrendTest {
    @Test
    void onlyLastingGrowthIsReported() {
        var trend = new ResourceTrend();
        for (int i = 0; i < 100; i++) {
            trend.add("leak", 100 + i);
            trend.add("cache that fills", Math.min(i, 30));
            trend.add("late spike", i == 95 ? 1_000 : 10);
        }

        assertThat(trend.growing()).containsExactly("leak");
    }
}

package dev.cetera.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StreamLogTest {
    private final StreamLog log = new StreamLog();

    @Test
    void completeWatchMeetsEveryExpectation() {
        assertThat(violations(2, 3, 4)).isEmpty();
    }

    @Test
    void eventFromBeforeTheCreationIsFound() {
        assertThat(violations(1, 2, 3, 4)).containsExactly("watch has no event from before its creation");
    }

    @Test
    void lostEventIsFound() {
        assertThat(violations(2, 4)).containsExactly("watch loses and repeats no event");
    }

    @Test
    void repeatedEventIsFound() {
        assertThat(violations(2, 3, 3, 4)).containsExactly("watch loses and repeats no event");
    }

    @Test
    void stalledWatchIsFound() {
        assertThat(violations(2, 3)).containsExactly("watch survives");
    }

    @Test
    void progressNotificationIsFound() {
        log.onProgress();
        assertThat(violations(2, 3, 4)).containsExactly("watch has no progress notification");
    }

    private List<String> violations(long... versions) {
        LongStream.of(versions).forEach(log::onEvent);
        var violations = new ArrayList<String>();
        log.judge("watch", 4, (expectation, held, _) -> {
            if (!held) {
                violations.add(expectation);
            }
        });
        return violations;
    }
}

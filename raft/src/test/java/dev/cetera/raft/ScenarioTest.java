package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Replays the scenario scripts. A difference is either a bug or a change that the script must record.
final class ScenarioTest {
    @TestFactory
    Stream<DynamicTest> replayedScenariosMatchTheirTranscripts() {
        return Scenario.all().stream()
                .map(scenario -> dynamicTest(
                        scenario.name(), () -> assertThat(scenario.replay()).isEqualTo(scenario.text())));
    }
}

package dev.cetera.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.recovery.LogStatus.Contents;
import dev.cetera.recovery.LogStatus.Directory;
import dev.cetera.recovery.LogStatus.Evidence;
import dev.cetera.recovery.LogStatus.State;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogStatusTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            first start without a quorum | NEW      | 1 | 3  | 0 | 0  | 0  | false | NEW      | NOTHING
            the same with etcd           | NEW      | 1 | 3  | 0 | 0  | 0  | true  | NEW      | NOTHING
            etcd has run it since        | NEW      | 2 | 9  | 0 | 0  | 0  | true  | COMPLETE | ENTRIES
            etcd has caught up           | LOST     | 4 | 90 | 3 | 50 | 90 | true  | COMPLETE | ENTRIES
            Cetera is catching up        | LOST     | 4 | 90 | 3 | 50 | 90 | false | LOST     | ENTRIES
            with a snapshot from etcd    | LOST     | 4 | 90 | 3 | 50 | 50 | true  | LOST     | ENTRIES
            restored for three           | COMPLETE | 1 | 3  | 1 | 3  | 3  | true  | NEW      | RESTORE
            which has had its answer     | COMPLETE | 1 | 3  | 1 | 3  | 3  | false | COMPLETE | RESTORE
            restored again               | LOST     | 1 | 3  | 1 | 3  | 3  | true  | LOST     | RESTORE
            restored for one             | COMPLETE | 1 | 1  | 1 | 1  | 1  | true  | COMPLETE | RESTORE
            restored, and run by etcd    | NEW      | 2 | 9  | 1 | 3  | 3  | true  | COMPLETE | ENTRIES
            """)
    void directoryDecidesTheStatus(
            String name,
            State marker,
            long lastTerm,
            long lastIndex,
            long snapshotTerm,
            long snapshotIndex,
            long backendIndex,
            boolean isForeign,
            State state,
            Contents contents) {
        assertThat(LogStatus.of(new Directory(
                        marker, lastTerm, lastIndex, snapshotTerm, snapshotIndex, backendIndex, isForeign)))
                .isEqualTo(new LogStatus(state, contents));
    }

    @Test
    void knownLossEndsOnlyByCatchingUpOrWithARestoreOfAllVoters() {
        for (var contents : Contents.values()) {
            for (var evidence : Evidence.values()) {
                boolean ends = evidence == Evidence.CAUGHT_UP
                        || (evidence == Evidence.NO_VOTER_HAS_RUN && contents == Contents.RESTORE);
                assertThat(new LogStatus(State.LOST, contents).after(evidence).abstains())
                        .as("%s after %s", contents, evidence)
                        .isEqualTo(!ends);
                assertThat(new LogStatus(State.COMPLETE, contents)
                                .after(evidence)
                                .isComplete())
                        .isTrue();
            }
        }
    }
}

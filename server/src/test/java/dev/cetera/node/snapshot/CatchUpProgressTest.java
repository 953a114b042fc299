package dev.cetera.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.node.spi.CatchUpProgress.Phase;
import dev.cetera.node.spi.CatchUpProgress.State;
import org.junit.jupiter.api.Test;

class CatchUpProgressTest implements TimeSource {
    private final CatchUpProgress progress = new CatchUpProgress(this);
    private final ReplayProgress replay = new ReplayProgress(progress, 0);
    private long seconds;

    @Override
    public long nanos() {
        return seconds * 1_000_000_000;
    }

    @Override
    public long unixNanos() {
        return nanos();
    }

    @Test
    void estimateOfAResumedPhaseUsesOnlyNewProgress() {
        progress.updateIndexing(0.5);
        assertThat(progress.current()).isEqualTo(new State(Phase.INDEX, 0.5, -1));
        seconds = 90;
        progress.updateIndexing(0.75);
        assertThat(progress.current())
                .extracting(State::description)
                .isEqualTo("rebuilding the key index: 75% done, about 1m30s left");
        progress.updateIndexing(1);
        assertThat(progress.current()).isNull();
    }

    @Test
    void aPhaseWithoutProgressHasNoEstimateAndCountsNoSteps() {
        progress.update(Phase.TRANSFER, 0.25);
        long steps = progress.steps();
        seconds = 10;
        progress.update(Phase.TRANSFER, 0.25);
        progress.update(Phase.REPLAY, 0.5);
        assertThat(progress.current()).isEqualTo(new State(Phase.TRANSFER, 0.25, -1));
        assertThat(progress.steps()).isEqualTo(steps);
    }

    @Test
    void normalApplyLagIsNotReportedAsReplay() {
        for (long applied = 1000; applied < 20_000; applied += 1000) {
            replay.sample(applied + 1500, applied);
            assertThat(progress.current()).isNull();
        }
    }

    @Test
    void replayLastsUntilTheLeadersCommitIndexIsApplied() {
        replay.leaderCommitted(1000);
        for (long applied = 160; applied <= 200; applied += 10) {
            replay.sample(applied, applied);
        }
        seconds = 10;
        replay.sample(600, 600);
        assertThat(progress.current()).isEqualTo(new State(Phase.REPLAY, 0.5, 10));
        replay.sample(1000, 1000);
        assertThat(progress.current()).isNull();
    }

    @Test
    void aStalledMemberIsNotReplaying() {
        replay.leaderCommitted(1000);
        for (int i = 0; i < ReplayProgress.STALLED_SAMPLES; i++) {
            replay.sample(10, 10);
        }
        assertThat(progress.current()).isNotNull();
        replay.sample(10, 10);
        assertThat(progress.current()).isNull();
    }
}

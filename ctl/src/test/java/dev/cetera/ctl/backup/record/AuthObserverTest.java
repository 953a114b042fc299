package dev.cetera.ctl.backup.record;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.backup.AuthChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Odd fingerprints are those of a cluster with auth.
final class AuthObserverTest {
    private final List<String> stored = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final AuthObserver observer = new AuthObserver(warnings::add);

    private void add(AuthChange change) {
        stored.add(change.kind() + " from " + change.revision());
    }

    private boolean observe(long revision, long fingerprint) {
        return observer.observe(1, revision, fingerprint, this::add);
    }

    @Test
    void aChangeHasTheRevisionOfTheLastPollThatDidNotShowIt() {
        assertThat(observe(1, 4)).isFalse();
        assertThat(observe(2, 4)).isFalse();
        assertThat(observe(3, AuthFingerprint.UNKNOWN)).isFalse();
        assertThat(observe(4, 5)).isTrue();
        assertThat(observe(5, 6)).isTrue();
        assertThat(observer.observe(2, 6, 9, this::add)).as("another chain").isFalse();

        assertThat(stored).containsExactly("ENABLED from 2", "DISABLED from 4");
    }

    @Test
    void onlyTheFirstChangeOfUsersAfterASnapshotIsStored() {
        for (long revision = 1; revision <= 6; revision++) {
            assertThat(observe(revision, 2 * revision)).isFalse();
            if (revision == 4) {
                observer.recordSnapshot();
            }
        }

        assertThat(stored).containsExactly("CHANGED from 1", "CHANGED from 4");
    }

    @Test
    void aDenialShowsOnceThatAuthWasEnabled() {
        observer.observeDenial(this::add);
        observe(7, 4);
        observer.observeDenial(this::add);
        observer.observeDenial(this::add);
        observe(8, 5);

        assertThat(stored).containsExactly("ENABLED from 7");
    }

    @Test
    void aChangeThatCannotBeStoredIsLogged() {
        observe(1, 4);

        assertThat(observer.observe(1, 2, 5, _ -> {
                    throw new IOException("disk full");
                }))
                .isTrue();
        assertThat(warnings).singleElement().asString().contains("authentication was enabled", "disk full");
    }
}

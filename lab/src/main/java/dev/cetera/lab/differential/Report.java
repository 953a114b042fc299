package dev.cetera.lab.differential;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The result of one [Replay], which populates it. Not thread-safe.
final class Report {
    /// A finding and its position in the script.
    ///
    /// @param step the index of the step at which it was found
    record Entry(int step, Finding finding) {
        @Override
        public String toString() {
            return "step " + (step + 1) + ": " + finding;
        }
    }

    private final List<Entry> findings = new ArrayList<>();
    private final Map<KnownDifference, Integer> differenceCounts = new EnumMap<>(KnownDifference.class);
    private @Nullable Entry referenceFailure;
    private int step;
    private int calls;
    private int lifeCycleSteps;
    private boolean harmfulCallAdmitted;

    /// Returns the mixed cluster's findings in step order.
    List<Entry> findings() {
        return List.copyOf(findings);
    }

    /// Returns the failure of the all-Go cluster that ended the history, or null.
    @Nullable
    Entry referenceFailure() {
        return referenceFailure;
    }

    Map<KnownDifference, Integer> knownDifferences() {
        return Collections.unmodifiableMap(differenceCounts);
    }

    int calls() {
        return calls;
    }

    int lifeCycleSteps() {
        return lifeCycleSteps;
    }

    /// Returns whether the first failure is a timeout, which machine load may have caused.
    boolean timedOut() {
        Entry first = findings.isEmpty() ? referenceFailure : findings.getFirst();
        return first != null && first.finding().kind() == Finding.Kind.TIMEOUT;
    }

    void beginStep(int index) {
        step = index;
        harmfulCallAdmitted = false;
    }

    void countCall() {
        calls++;
    }

    void countLifeCycleStep() {
        lifeCycleSteps++;
    }

    void count(KnownDifference difference) {
        differenceCounts.merge(difference, 1, Integer::sum);
    }

    /// Records whether Cetera admitted a call that can harm Go members. If so, a failure of the all-Go cluster
    /// counts as a finding against the mixed cluster.
    void setHarmfulCallAdmitted(boolean admitted) {
        harmfulCallAdmitted = admitted;
    }

    void add(Finding finding) {
        findings.add(new Entry(step, finding));
    }

    /// Records a failure of etcd itself, and drops the findings since the last step at which all members agreed.
    void failReference(Finding finding, int lastAgreedStep) {
        if (harmfulCallAdmitted) {
            add(finding);
            return;
        }
        findings.removeIf(entry -> entry.step() > lastAgreedStep);
        referenceFailure = new Entry(step, finding);
    }
}

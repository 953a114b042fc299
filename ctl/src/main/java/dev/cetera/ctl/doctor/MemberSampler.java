package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.doctor.MemberDiscovery.Members;
import dev.cetera.ctl.doctor.MemberState.Sample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Takes a second sample of each discovered member, so that checks can distinguish a lasting state from a transient
/// one. Stateless.
final class MemberSampler {
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

    /// With [#SAMPLE_INTERVAL], enough for an election at the default timeout.
    private static final int ELECTION_SAMPLES = 10;

    private MemberSampler() {}

    /// Probes the members again after a pause. Repeats for up to the duration of an election while any member has
    /// no leader or no majority responds. A member that stops responding is reported as unreachable and omitted.
    static List<Sample> sampleAgain(ClusterClient client, Members members, Findings findings)
            throws InterruptedException {
        var samples = members.reachable().stream()
                .map(member -> new Sample(member, member))
                .toList();
        if (members.listed().size() == 1 && isSettled(samples, members)) {
            return samples;
        }
        for (int round = 0; round < ELECTION_SAMPLES; round++) {
            pause();
            var probes = ClusterClient.inParallel(
                    samples, sample -> client.probe(sample.first().endpoint()));
            var next = new ArrayList<Sample>();
            for (int i = 0; i < probes.size(); i++) {
                var first = samples.get(i).first();
                var state = probes.get(i).state();
                if (state == null) {
                    MemberDiscovery.reportUnreachable(
                            first.id(), first.name(), probes.get(i).failure(), findings);
                } else {
                    next.add(new Sample(first, state.withIdentity(first.id(), first.name())));
                }
            }
            samples = next;
            if (isSettled(samples, members)) {
                break;
            }
        }
        return samples;
    }

    /// Returns whether a majority responds and all responding members have a leader. The latter alone is not
    /// enough, because a minority that has just lost quorum still reports a leader.
    private static boolean isSettled(List<Sample> samples, Members members) {
        var voters = members.listed().stream()
                .filter(member -> !member.getIsLearner())
                .map(Member::getID)
                .toList();
        long responding = samples.stream()
                .filter(sample -> voters.contains(sample.last().id()))
                .count();
        return 2 * responding > voters.size()
                && samples.stream().noneMatch(sample -> sample.last().hasNoLeader());
    }

    /// Lets members apply the entries that were in flight during the previous requests.
    static void pause() throws InterruptedException {
        Thread.sleep(SAMPLE_INTERVAL);
    }
}

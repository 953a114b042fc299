package dev.cetera.lab.workload;

import dev.cetera.lab.history.History;
import java.util.List;
import java.util.Random;

/// Two fake members that share one store, and a workload that calls them.
final class FakeCluster {
    final FakeScheduler scheduler = new FakeScheduler();
    final FakeStore store = new FakeStore();
    final FakeMember member1 = new FakeMember(scheduler, store, "one", 101);
    final FakeMember member2 = new FakeMember(scheduler, store, "two", 102);
    final List<FakeMember> members = List.of(member1, member2);
    final Workload workload;

    FakeCluster(Profile profile, long seed) {
        workload =
                new Workload(scheduler, random -> members.get(random.nextInt(2)).endpoint(), profile, new Random(seed));
    }

    static Profile defaultProfile(long seed) {
        return Profile.randomMix(new Random(seed));
    }

    FakeCluster run(long seconds) {
        workload.start();
        scheduler.advance(seconds * FakeScheduler.SECOND);
        return this;
    }

    FakeCluster end() {
        workload.stopAndDisableAuth();
        for (int i = 0; i < 200 && !workload.isSettled(); i++) {
            scheduler.advance(FakeScheduler.SECOND / 5);
        }
        return this;
    }

    History history() {
        return workload.history(true, members.size());
    }
}

package dev.cetera.lab.workload;

import dev.cetera.lab.history.History;
import java.util.List;
import java.util.Random;

/// Two fake members that share one store, and a workload that calls them.
final class FakeCluster {
    final FakeScheduler stage = new FakeScheduler();
    final FakeStore store = new FakeStore();
    final FakeMember one = new FakeMember(stage, store, "one", 101);
    final FakeMember two = new FakeMember(stage, store, "two", 102);
    final List<FakeMember> members = List.of(one, two);
    final Workload workload;

    FakeCluster(Profile profile, long seed) {
        workload = new Workload(stage, random -> members.get(random.nextInt(2)).door(), profile, new Random(seed));
    }

    static Profile usual(long seed) {
        return Profile.usual(new Random(seed));
    }

    FakeCluster run(long seconds) {
        workload.begin();
        stage.pass(seconds * FakeScheduler.SECOND);
        return this;
    }

    FakeCluster end() {
        workload.end();
        for (int i = 0; i < 200 && !workload.isSettled(); i++) {
            stage.pass(FakeScheduler.SECOND / 5);
        }
        return this;
    }

    History history() {
        return workload.history(true, members.size());
    }
}

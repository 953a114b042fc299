package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.junit.CeteraCluster;
import dev.cetera.junit.CeteraTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@CeteraTest(members = 3)
class PartitionTest {
    @Test
    void aLockHolderInTheMinorityLosesTheLockBeforeAnotherGetsIt(CeteraCluster cluster) {
        var minority = cluster.followers().get(0);
        var majority = cluster.leader();
        try (var first = Session.open(minority.client(), Duration.ofSeconds(3));
                var second = Session.open(majority.client())) {
            var firstLock = new Mutex(first, "report").lock();

            cluster.partition(minority);

            // The first session cannot be renewed, so this returns after its TTL.
            try (var secondLock = new Mutex(second, "report").lock()) {
                assertFalse(first.isAlive());
                assertTrue(secondLock.fencingToken() > firstLock.fencingToken());
                majority.client().kv().put("author", "second");
            }

            cluster.heal();

            var author = minority.client().kv().get("author").first().orElseThrow();
            assertEquals("second", author.value().string());
        }
    }
}

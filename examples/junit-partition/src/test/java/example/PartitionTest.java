package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.junit.CeteraCluster;
import dev.cetera.junit.CeteraTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@CeteraTest(members = 3)
class PartitionTest {
    private static final Duration TTL = Duration.ofMinutes(10);

    @Test
    @Timeout(120)
    void aLockHolderThatWasCutOffCannotOverwriteItsSuccessor(CeteraCluster cluster) {
        var minority = cluster.followers().get(0);
        var majority = cluster.leader();
        try (var first = Session.open(minority.client(), TTL);
                var second = Session.open(majority.client(), TTL)) {
            var firstLock = new Mutex(first, "report").lock();
            var lockKey = majority.client()
                    .kv()
                    .get(KeyRange.prefix("report"))
                    .first()
                    .orElseThrow();

            cluster.partition(minority);
            // Instead of waiting for the TTL of the lock's lease, which can no longer be renewed.
            cluster.expireLease(lockKey.lease());

            var secondLock = new Mutex(second, "report").lock();
            assertTrue(majority.client()
                    .kv()
                    .commit(Txn.when(secondLock.isHeld()).then(Op.put("author", "second")))
                    .succeeded());
            assertTrue(first.isAlive(), "the first holder has not noticed");

            cluster.heal();

            var kv = minority.client().kv();
            assertEquals(
                    "second", kv.get("author").first().orElseThrow().value().string());
            assertFalse(kv.commit(Txn.when(firstLock.isHeld()).then(Op.put("author", "first")))
                    .succeeded());
        }
    }
}

package dev.cetera.client.concurrency;

import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.WatchOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;

/// The keys of one lock, election or semaphore, and the rule for whose turn it is.
///
/// A key has its turn when its position, by create revision, is within the smallest limit of the keys up to itself.
/// Each holder's own limit therefore holds against all later keys, also while processes disagree about it. Predecessors
/// only ever leave, so a turn lasts.
///
/// @param prefix the prefix of a waiter's key
/// @param blockingKeys the range of its predecessors
/// @param limit how many keys may hold at once. Above 1, it must be the key's value.
record WaiterQueue(Key prefix, KeyRange blockingKeys, int limit) {
    /// Returns the queue of a mutex or an election.
    static WaiterQueue exclusive(Key prefix) {
        return new WaiterQueue(prefix, KeyRange.prefix(prefix), 1);
    }

    /// Returns a read of a key and its predecessors, newest first. An exclusive key needs only the nearest of
    /// those.
    ///
    /// @param createRevision of the key; 0 if it is the newest
    Op.Get readUpTo(long createRevision) {
        return Op.get(
                blockingKeys,
                GetOption.lastBy(SortTarget.CREATE_REVISION)
                        .withCreateRevisions(0, createRevision)
                        .withLimit(limit == 1 ? 2 : 0));
    }

    static List<KeyValue> predecessors(List<KeyValue> keys, long createRevision) {
        return keys.stream().filter(kv -> kv.createRevision() < createRevision).toList();
    }

    boolean isTurnAfter(Collection<KeyValue> predecessors) {
        return predecessors.size() < limit && predecessors.stream().allMatch(kv -> predecessors.size() < limitOf(kv));
    }

    /// A value that is no number belongs to a lock or to a program in Go, which admit one holder.
    private static int limitOf(KeyValue kv) {
        try {
            return Math.max(1, Integer.parseInt(kv.value().string()));
        } catch (NumberFormatException e) {
            return 1;
        }
    }

    /// Returns the change after which a key may have its turn. With a limit above 1, any predecessor can be the one
    /// that makes room, so the waiter follows the deletions of all of them and reads only when it expects its turn.
    KeyChange turnAfter(List<KeyValue> predecessors, long createRevision, long readRevision) {
        if (limit == 1) {
            var nearest = predecessors.get(0);
            return KeyChange.deletionOf(nearest.key(), nearest.createRevision(), readRevision);
        }
        var remaining = new HashMap<Key, KeyValue>();
        predecessors.forEach(kv -> remaining.put(kv.key(), kv));
        return new KeyChange(
                readUpTo(createRevision),
                readRevision,
                WatchOption.Events.DELETES,
                deleted -> remaining.remove(deleted.key()) != null && isTurnAfter(remaining.values()),
                response -> isTurnAfter(predecessors(response.kvs(), createRevision)));
    }
}

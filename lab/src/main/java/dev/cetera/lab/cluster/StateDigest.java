package dev.cetera.lab.cluster;

import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;

/// A comparable summary of one member's state at one revision.
///
/// @param keysDigest the digest of all keys with their values and revisions
/// @param keyCount the number of keys
/// @param historyHash etcd's hash of the history since the last compaction; absent if the member is too old to provide
///     it (3.2)
public record StateDigest(long revision, String keysDigest, long keyCount, OptionalInt historyHash) {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    static StateDigest of(RawConnection member, long revision) {
        MessageDigest digest = sha256();
        var count = new AtomicLong();
        var allKeys = RangeRequest.newBuilder()
                .setKey(RawConnection.FIRST_KEY)
                .setRangeEnd(RawConnection.FIRST_KEY)
                .setRevision(revision)
                .setSerializable(true)
                .build();
        member.scan(allKeys, CALL_TIMEOUT, kv -> {
            digest.update(kv.toByteArray());
            count.incrementAndGet();
        });
        return new StateDigest(
                revision, HexFormat.of().formatHex(digest.digest()), count.get(), fetchHistoryHash(member, revision));
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is unavailable", e);
        }
    }

    private static OptionalInt fetchHistoryHash(RawConnection member, long revision) {
        try {
            return OptionalInt.of(member.maintenance(CALL_TIMEOUT)
                    .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
                    .getHash());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                return OptionalInt.empty();
            }
            throw e;
        }
    }

    /// Returns whether all digests agree. A digest without a history hash is compared by its visible keys only.
    static boolean allMatch(List<StateDigest> digests) {
        boolean keysMatch = digests.stream()
                        .map(digest -> digest.revision + "/" + digest.keyCount + "/" + digest.keysDigest)
                        .distinct()
                        .count()
                == 1;
        boolean historiesMatch = digests.stream()
                        .map(StateDigest::historyHash)
                        .filter(OptionalInt::isPresent)
                        .distinct()
                        .count()
                <= 1;
        return keysMatch && historiesMatch;
    }
}

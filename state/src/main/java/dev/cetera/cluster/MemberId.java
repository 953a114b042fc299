package dev.cetera.cluster;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// Member and cluster IDs: unsigned 64-bit numbers, the first eight bytes of a SHA-1 hash. Their text form is lowercase
/// hex without leading zeros. Initial members compute each other's IDs, so the hash input must match etcd's byte for
/// byte.
public final class MemberId {
    private static final Pattern HEX = Pattern.compile("[0-9a-fA-F]{1,16}");

    private MemberId() {}

    /// Returns the ID of an initial member.
    ///
    /// @param peerUrls in any order
    /// @param token `--initial-cluster-token`, or the whole discovery URL
    public static long ofInitialMember(List<String> peerUrls, String token) {
        return hash(String.join("", peerUrls.stream().sorted().toList()) + token);
    }

    /// Returns the ID of a member added to a running cluster.
    ///
    /// @param unixSeconds when the request was received
    public static long ofAddedMember(List<String> peerUrls, long unixSeconds) {
        return ofInitialMember(peerUrls, Long.toString(unixSeconds));
    }

    /// Returns the ID of the cluster bootstrapped by these members. Later membership changes do not affect it.
    public static long clusterId(Collection<Long> initialMemberIds) {
        var bytes = ByteBuffer.allocate(initialMemberIds.size() * Long.BYTES);
        initialMemberIds.stream().sorted(Long::compareUnsigned).forEach(bytes::putLong);
        return hash(bytes.array());
    }

    /// Returns the ID of a cluster that is restored from a snapshot. Hosts restore separately, so all builds must
    /// agree.
    ///
    /// @param clusterId the ID that the flags give
    /// @param contents identifies the restored data
    public static long restoredClusterId(long clusterId, String contents) {
        return hash(text(clusterId) + "/" + contents);
    }

    public static String text(long id) {
        return Long.toHexString(id);
    }

    /// Parses an ID, accepting leading zeros and uppercase digits. Returns empty if the text is invalid.
    public static OptionalLong parse(String text) {
        return HEX.matcher(text).matches() ? OptionalLong.of(Long.parseUnsignedLong(text, 16)) : OptionalLong.empty();
    }

    private static long hash(String text) {
        return hash(text.getBytes(StandardCharsets.UTF_8));
    }

    private static long hash(byte[] bytes) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(bytes))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-1", e);
        }
    }
}

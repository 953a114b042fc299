package dev.cetera.schema;

import java.nio.charset.StandardCharsets;

/// The buckets of etcd's backend, in file order. All ten are created on the first start.
public enum Bucket {
    /// An encoded AlarmMember as the key, with an empty value.
    ALARM("alarm"),
    /// `authEnabled`, `authRevision`.
    AUTH("auth"),
    /// Role name to authpb.Role.
    AUTH_ROLES("authRoles"),
    /// User name to authpb.User.
    AUTH_USERS("authUsers"),
    /// `clusterVersion`.
    CLUSTER("cluster"),
    /// [Revision] to [KeyValue]: every version of every key.
    KEY("key"),
    /// Lease ID, 8 bytes big-endian, to leasepb.Lease.
    LEASE("lease"),
    /// Member ID in hex to JSON. The source of truth for the membership from cluster version 3.6 on.
    MEMBERS("members"),
    /// Member ID in hex to `removed`.
    MEMBERS_REMOVED("members_removed"),
    /// `consistent_index`, `scheduledCompactRev`, `finishedCompactRev`.
    META("meta");

    private final String text;

    Bucket(String text) {
        this.text = text;
    }

    /// Returns the bucket's name as a new array.
    public byte[] bytes() {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}

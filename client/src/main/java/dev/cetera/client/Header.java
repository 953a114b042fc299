package dev.cetera.client;

/// The response header, which identifies the member that responded.
///
/// @param clusterId the cluster ID, unsigned
/// @param memberId the member ID, unsigned
/// @param revision the store revision when the member responded, or the revision that the request created; 0 if the
///     response has none
public record Header(long clusterId, long memberId, long revision, long raftTerm) {
    static final Header NONE = new Header(0, 0, 0, 0);
}

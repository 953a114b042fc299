package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.auth.Authorization;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Proposer;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import org.jspecify.annotations.Nullable;

/// Handles etcd's Downgrade call. It only records the target; the leader then lowers the cluster version, and ends the
/// downgrade when all members have restarted at the target. After a cancellation, the members restore the version in
/// the background. Thread-safe: stateless.
record DowngradeRequests(MemberState state, Proposer proposer, RaftRequests requests) {

    void downgrade(Authorizer authorizer, DowngradeRequest request, Callback<DowngradeResponse> callback) {
        requests.authorizeLinearizable(authorizer, Authorization::requireRoot, callback, _ -> {
            switch (request.getAction()) {
                case VALIDATE, ENABLE -> enable(request, state.membership(), callback);
                case CANCEL -> cancel(state.membership(), callback);
                case UNRECOGNIZED -> callback.onError(Refusal.NOT_CAPABLE);
            }
        });
    }

    private void enable(DowngradeRequest request, Membership membership, Callback<DowngradeResponse> callback) {
        var version = membership.version();
        var target = parse(request.getVersion());
        if (target == null) {
            callback.onError(Refusal.WRONG_DOWNGRADE_VERSION_FORMAT);
        } else if (version == null || !target.equals(VersionPolicy.previousMinor(version))) {
            callback.onError(Refusal.INVALID_DOWNGRADE_TARGET);
        } else if (membership.downgradeTarget() != null) {
            callback.onError(Refusal.DOWNGRADE_IN_PROGRESS);
        } else if (!Feature.DOWNGRADE.in(version)) {
            callback.onError(Refusal.DOWNGRADE_NEEDS_NEWER_CLUSTER);
        } else if (request.getAction() == DowngradeRequest.DowngradeAction.VALIDATE) {
            callback.onSuccess(response(membership));
        } else {
            propose(target, membership, callback);
        }
    }

    private void cancel(Membership membership, Callback<DowngradeResponse> callback) {
        if (membership.downgradeTarget() != null) {
            propose(null, membership, callback);
        } else if (Feature.DOWNGRADE.in(state.reportedRelease())) {
            callback.onSuccess(response(membership));
        } else {
            callback.onError(Refusal.NO_INFLIGHT_DOWNGRADE);
        }
    }

    private void propose(@Nullable Version target, Membership membership, Callback<DowngradeResponse> callback) {
        proposer.proposeInternal(
                Members.setDowngrade(target),
                Callback.andThen(callback, _ -> callback.onSuccess(response(membership))));
    }

    /// Parses a target version in the form `3.5` or `3.5.x`.
    private static @Nullable Version parse(String text) {
        var version = Version.parse(text);
        return version != null ? version.withoutPatch() : Version.parse(text + ".0");
    }

    /// Like the result of a cancellation, the format follows the release, which is ahead of a provisional version.
    private DowngradeResponse response(Membership membership) {
        var version = membership.version();
        var text = version == null
                ? ""
                : Feature.DOWNGRADE.in(state.reportedRelease()) ? version.shortText() : version.text();
        return DowngradeResponse.newBuilder().setVersion(text).build();
    }
}

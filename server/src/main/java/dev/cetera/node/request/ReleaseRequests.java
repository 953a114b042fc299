package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.auth.Authorization;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.release.ReleasePlan;
import dev.cetera.node.release.ReleaseUpgrader;
import dev.cetera.node.spi.PeerClient.Versions;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Handles the call behind `ceteractl cluster upgrade` and `downgrade`: each call takes at most one step of the
/// [ReleasePlan]. Any voter can serve it, whether the leader runs etcd or Cetera. Thread-safe: stateless.
record ReleaseRequests(MemberState state, Proposer proposer, ReleaseUpgrader releaseUpgrader, RaftRequests requests) {
    private static final Log LOG = Log.of("etcdserver");

    void change(Authorizer authorizer, ChangeReleaseRequest request, Callback<ChangeReleaseResponse> callback) {
        var release = Releases.byName(request.getTarget());
        if (release == null) {
            callback.onError(Refusal.UNKNOWN_RELEASE);
            return;
        }
        requests.authorizeLinearizable(authorizer, Authorization::requireRoot, callback, _ -> {
            var _ = state.peerReleases()
                    .fetchAll(state.versions())
                    .thenAccept(responses -> executeStep(
                            request,
                            release.withoutPatch(),
                            responses,
                            authorizer.authSnapshot().isEnabled(),
                            callback))
                    .exceptionally(error -> {
                        LOG.error("failed to plan the change of release (" + error + ")");
                        callback.onError(Refusal.NOT_CAPABLE);
                        return null;
                    });
        });
    }

    private void executeStep(
            ChangeReleaseRequest request,
            Version target,
            Map<Long, Versions> responses,
            boolean isAuthEnabled,
            Callback<ChangeReleaseResponse> callback) {
        var membership = state.membership();
        boolean hasV2Content = state.machine().v2().hasUserKeys();
        var plan = new ReleasePlan(
                membership,
                state.confState(),
                hasV2Content,
                target,
                request.getDowngrade(),
                responses,
                state.health().current().stalledMembers());
        var response = plan.describe()
                .addAllWarnings(warnings(state.release(), target, hasV2Content, isAuthEnabled))
                .build();
        var step = plan.step();
        if (!request.getDryRun() && response.getObstaclesCount() == 0) {
            // The request replaces any downgrade by etcd's protocol, whose end must not restore the earlier version.
            releaseUpgrader.abandonKeptRelease();
        }
        if (step == null || request.getDryRun()) {
            callback.onSuccess(response);
            return;
        }
        LOG.notice("changing the release to " + target.shortText() + " on request: " + response.getStep());
        // A failed precondition is not an error: the client's next call reports the cause.
        proposer.proposeInternal(
                step.request(membership), Callback.andThen(callback, _ -> callback.onSuccess(response)));
    }

    private List<String> warnings(Version from, Version to, boolean hasV2Content, boolean isAuthEnabled) {
        boolean losesV2Api = Feature.V2_API_BY_DEFAULT.in(from)
                && !Feature.V2_API_BY_DEFAULT.in(to)
                && !state.config().settings().isSet(MemberSetting.ENABLE_V2);
        var warnings = new ArrayList<String>();
        if (hasV2Content && losesV2Api) {
            warnings.add("the v2 store has keys, and release " + to.shortText()
                    + " serves them only on members that were started with --enable-v2");
        }
        if (isAuthEnabled && Feature.RENEWAL_NEEDS_VALID_TOKEN.in(to) && !Feature.RENEWAL_NEEDS_VALID_TOKEN.in(from)) {
            warnings.add("release " + to.shortText() + " renews a lease only with a valid token, so a client that does"
                    + " not log in again to renew, such as jetcd, loses its leases when its token expires");
        }
        return warnings;
    }
}

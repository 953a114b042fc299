package dev.cetera.ctl.doctor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.V2Listing;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.List;

/// Looks for v2 keys, users and roles, which releases from 3.6 on cannot hold. Its v2 requests are local reads, so they
/// add no v2 entry to the WAL. Stateless.
final class V2Check {
    private static final int UNAUTHORIZED = 401;

    private V2Check() {}

    static void run(MemberHttp http, List<MemberState> members, Findings findings) throws InterruptedException {
        var target = findings.target();
        if (findings.targetHas(Feature.V2_API)) {
            return;
        }
        for (var member : members) {
            var listing = V2Listing.of(http, member.endpoint());
            if (listing.isServed()) {
                var users = http.get(member.endpoint(), "/v2/auth/users");
                var roles = http.get(member.endpoint(), "/v2/auth/roles");
                boolean hasKeys = listing == V2Listing.HAS_KEYS;
                boolean hasAuth = users.status() == UNAUTHORIZED
                        || (users.json().get("users") instanceof JsonArray userList && !userList.isEmpty())
                        || hasCustomRole(roles.json());
                report(hasKeys, hasAuth, findings);
                if (target != null && !hasKeys) {
                    findings.addNotChecked(
                            Findings.CLUSTER,
                            "hidden v2 keys, whose names begin with _: the v2 API does not list them",
                            Remedies.examineDirectory(target));
                }
                return;
            }
        }
        if (target != null) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "v2 keys and users: no member serves the v2 API",
                    Remedies.examineDirectory(target));
        }
    }

    /// Returns whether there is a role other than root, which is always listed but not stored.
    private static boolean hasCustomRole(JsonObject listing) {
        return listing.get("roles") instanceof JsonArray roles
                && roles.asList().stream()
                        .anyMatch(role -> !(role instanceof JsonObject object
                                && new JsonPrimitive("root").equals(object.get("role"))));
    }

    static void report(boolean hasKeys, boolean hasAuth, Findings findings) {
        if ((!hasKeys && !hasAuth) || findings.targetHas(Feature.V2_API)) {
            return;
        }
        var kinds = new ArrayList<String>();
        var remedy = new ArrayList<>(List.of("# With --enable-v2 on a member, and after saving what is still needed:"));
        if (hasAuth) {
            kinds.add("users or roles");
            remedy.add("ETCDCTL_API=2 ceteractl auth disable  # then `user remove` and `role remove` for each");
        }
        if (hasKeys) {
            kinds.addFirst("keys");
            remedy.add("ETCDCTL_API=2 ceteractl rm --recursive /KEY  # for each top-level key");
        }
        findings.add(
                findings.target() == null ? Severity.INFO : Severity.UNSAFE,
                Check.V2_CONTENT,
                Findings.CLUSTER,
                "the v2 store has " + String.join(", and ", kinds) + ", which 3.6 and later cannot hold",
                String.join("\n", remedy));
    }
}

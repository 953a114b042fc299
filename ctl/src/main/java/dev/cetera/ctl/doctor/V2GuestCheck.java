package dev.cetera.ctl.doctor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.stream.Stream;

/// Finds a cluster with v2 auth whose role `guest` still has all keys, as it does when auth is enabled. Its requests
/// are local reads, so it learns about writes only if its certificate lets it read the role. Stateless.
final class V2GuestCheck {
    /// A key that only a permission for all keys covers.
    private static final String PROBE_PATH = "/v2/keys/_cetera-doctor";

    private static final String AS_ROOT = "ETCDCTL_API=2 ceteractl --username root ";
    private static final String FLAGS_HINT = "# Add --endpoints, and with TLS --ca-file, --cert-file and --key-file.\n";

    private V2GuestCheck() {}

    static void run(ClusterClient client, List<MemberState> members, Findings findings) throws InterruptedException {
        var http = client.http();
        var responses = ClusterClient.inParallel(members, member -> http.get(member.endpoint(), "/v2/auth/enable"));
        for (int i = 0; i < members.size(); i++) {
            if (new JsonPrimitive(true).equals(responses.get(i).json().get("enabled"))) {
                examine(client, members.get(i).endpoint(), findings);
                return;
            }
        }
    }

    private static void examine(ClusterClient client, String endpoint, Findings findings) throws InterruptedException {
        var role = client.http().get(endpoint, "/v2/auth/roles/guest");
        if (role.status() == 200) {
            var access = Stream.of("read", "write")
                    .filter(kind -> hasPattern(role.json(), kind, "/*") || hasPattern(role.json(), kind, "*"))
                    .toList();
            if (!access.isEmpty()) {
                var pattern = access.stream().allMatch(kind -> hasPattern(role.json(), kind, "/*")) ? "/*" : "*";
                report(String.join(" and ", access) + " all v2 keys", pattern, findings);
            }
            return;
        }
        if (role.status() == 404) {
            return; // root has removed the role
        }
        if (client.target().encryption().hasCertificate()) {
            // The certificate may name a v2 user, whose access says nothing about that of guests.
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "whether the v2 role guest has all keys: the certificate is not that of a v2 root user",
                    FLAGS_HINT + AS_ROOT + "role get guest");
            return;
        }
        int status = client.http().get(endpoint, PROBE_PATH).status();
        if (status == 200 || status == 404) {
            report("read all v2 keys, and write them unless that was revoked", "/*", findings);
        }
    }

    private static boolean hasPattern(JsonObject role, String kind, String pattern) {
        return role.get("permissions") instanceof JsonObject permissions
                && permissions.get("kv") instanceof JsonObject kv
                && kv.get(kind) instanceof JsonArray patterns
                && patterns.contains(new JsonPrimitive(pattern));
    }

    private static void report(String access, String pattern, Findings findings) {
        findings.add(
                Severity.WARNING,
                Check.V2_OPEN_TO_GUESTS,
                Findings.CLUSTER,
                "v2 auth is enabled, but the role guest lets clients without a login " + access,
                "# First give each v2 client a user.\n" + FLAGS_HINT + AS_ROOT + "role revoke guest --path '" + pattern
                        + "' --readwrite");
    }
}

package dev.cetera.ctl.doctor;

import dev.cetera.ctl.rpc.MemberHttp;
import java.util.ArrayList;
import java.util.List;

/// Finds members whose keys any website can read and write through the browser of a user who can reach them. This
/// requires a JSON gateway that accepts foreign origins or rebound names, with neither authentication nor client
/// certificates. The check sends the requests of such a page as serializable reads. Stateless.
final class WebAccessCheck {
    /// Counts the key `\0`.
    private static final String PROBE_REQUEST = "{\"key\":\"AA==\",\"count_only\":true,\"serializable\":true}";

    private WebAccessCheck() {}

    static void run(ClusterClient client, List<MemberState> members, Findings findings) throws InterruptedException {
        // A browser has no client certificate, so a response to a request with one would prove nothing.
        if (client.target().encryption().hasCertificate()) {
            return;
        }
        var isOpen = ClusterClient.inParallel(members, member -> isOpen(client.http(), member));
        var names = new ArrayList<String>();
        for (int i = 0; i < members.size(); i++) {
            if (isOpen.get(i)) {
                names.add(members.get(i).name());
            }
        }
        if (!names.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.OPEN_TO_WEB_PAGES,
                    Findings.CLUSTER,
                    "authentication is off, and any web page can write keys through a browser that reaches "
                            + String.join(", ", names),
                    "# Enable authentication or require client certificates. Or restart the members with --enable-grpc-gateway=false;"
                            + " on Cetera, it is enough to remove * from --cors and --host-whitelist.");
        }
    }

    private static boolean isOpen(MemberHttp http, MemberState member) throws InterruptedException {
        // etcd 3.2 and 3.3 have only the older path.
        for (var path : List.of("/v3/kv/range", "/v3alpha/kv/range")) {
            int status = http.postFromForeignOrigin(member.endpoint(), path, PROBE_REQUEST)
                    .status();
            if (status == 403 && !http.isSecure(member.endpoint())) {
                status = http.postFromReboundName(member.endpoint(), path, PROBE_REQUEST)
                        .status();
            }
            if (status != 404) {
                return status == 200;
            }
        }
        return false;
    }
}

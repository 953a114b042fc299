package dev.cetera.ctl.migrate;

import dev.cetera.entry.EntryPayload;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/// Where a member's files have v2 content other than the membership. Immutable.
///
/// @param inStore whether the snapshot's v2 store has keys, directories, users or roles
/// @param inWal whether the WAL after the snapshot has a v2 request, even a read
public record V2Content(boolean inStore, boolean inWal) {
    private static final String AUTH = "/2";
    private static final Pattern MEMBERSHIP_PATH =
            Pattern.compile("/0/version|/0/members/\\p{XDigit}{1,16}/attributes");

    public static V2Content of(MemberLog log) throws IOException {
        var store = new V2Store();
        var snapshot = log.snapshot();
        if (snapshot != null) {
            try {
                store.recover(snapshot.data());
            } catch (V2FormatException e) {
                throw new IOException("failed to recover v2store from snapshot: " + e.getMessage(), e);
            }
        }
        boolean inStore = store.get("/", V2Store.Depth.TREE, 0) instanceof V2Outcome.Success(var event)
                && children(event.node()).stream().anyMatch(V2Content::isCustom);
        return new V2Content(inStore, log.payloads().stream().anyMatch(V2Content::isCustomRequest));
    }

    /// Returns whether a top-level node has user data. The directories for users and roles remain after v2
    /// authentication is disabled, so only their contents count.
    private static boolean isCustom(V2Node topLevelNode) {
        return switch (topLevelNode.key()) {
            case V2Store.CLUSTER_PREFIX -> false;
            case AUTH ->
                children(topLevelNode).stream()
                        .anyMatch(child -> !children(child).isEmpty());
            default -> !children(topLevelNode).isEmpty();
        };
    }

    /// Whether an entry is a v2 request other than the two that set a member's attributes and the cluster version.
    public static boolean isCustomRequest(EntryPayload payload) {
        return payload instanceof EntryPayload.V2(var request)
                && !(request.getMethod().equals("PUT")
                        && MEMBERSHIP_PATH.matcher(request.getPath()).matches());
    }

    private static List<V2Node> children(V2Node node) {
        return Objects.requireNonNullElse(node.nodes(), List.of());
    }
}

package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.peer.client.PeerUrl;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Selects one of a peer's URLs, and moves to the next in round-robin order when it fails. Guarded by itself.
final class UrlPicker {
    @GuardedBy("this")
    private List<PeerUrl> urls;

    @GuardedBy("this")
    private int picked;

    UrlPicker(List<PeerUrl> urls) {
        this.urls = List.copyOf(urls);
    }

    synchronized void update(List<PeerUrl> newUrls) {
        urls = List.copyOf(newUrls);
        picked = 0;
    }

    synchronized List<PeerUrl> urls() {
        return urls;
    }

    /// Null when none of the member's URLs can be used.
    synchronized @Nullable PeerUrl pick() {
        return urls.isEmpty() ? null : urls.get(picked);
    }

    /// Moves on, unless somebody else has already.
    synchronized void unreachable(PeerUrl url) {
        if (!urls.isEmpty() && urls.get(picked).equals(url)) {
            picked = (picked + 1) % urls.size();
        }
    }
}

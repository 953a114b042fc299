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
    private int pickedIndex;

    UrlPicker(List<PeerUrl> urls) {
        this.urls = List.copyOf(urls);
    }

    synchronized void update(List<PeerUrl> newUrls) {
        urls = List.copyOf(newUrls);
        pickedIndex = 0;
    }

    synchronized List<PeerUrl> urls() {
        return urls;
    }

    /// Returns the current URL, or null if the peer has no usable URL.
    synchronized @Nullable PeerUrl pick() {
        return urls.isEmpty() ? null : urls.get(pickedIndex);
    }

    /// Advances to the next URL, unless another caller has already advanced past `url`.
    synchronized void unreachable(PeerUrl url) {
        if (!urls.isEmpty() && urls.get(pickedIndex).equals(url)) {
            pickedIndex = (pickedIndex + 1) % urls.size();
        }
    }
}

package dev.cetera.peer.rafthttp;

import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.peer.client.PeerUrl;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.Executor;

/// The dependencies that all channels of one transport share. Immutable.
///
/// @param log   the logger that etcd calls `rafthttp`
/// @param fileExecutor runs blocking file I/O, one thread per task
record PeerContext(
        RaftReceiver raftReceiver,
        PeerOptions options,
        Metrics metrics,
        TimeSource time,
        MergeLogger log,
        Dialer dialer,
        MessageReceiver messageReceiver,
        Executor fileExecutor) {
    /// Creates a client that drops idle connections shortly before the peer would.
    PeerHttpClient newHttpClient(EventLoop loop) {
        return new PeerHttpClient(dialer, loop, options.peerIdleTimeoutNanos() / 10 * 9);
    }

    RequestFactory requestFactory() {
        return new RequestFactory(
                raftReceiver.memberId(),
                raftReceiver.clusterId(),
                peerUrls(),
                options.release().get());
    }

    /// Returns the URLs at which a peer that does not know this member yet can respond. The URLs in the membership
    /// take precedence, because the flag applies only to the first start and is often omitted later.
    private List<String> peerUrls() {
        var member = raftReceiver.membership().member(raftReceiver.memberId());
        var urls = member == null ? null : PeerUrl.parseAll(member.peerUrls());
        return urls == null
                ? options.advertisedUrls()
                : urls.stream().map(PeerUrl::toString).toList();
    }
}

package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.listener.MuxListener;
import dev.cetera.net.BindFailure;
import dev.cetera.net.ListeningChannels;
import io.netty.channel.ServerChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;

/// Listens on a member's fixed TCP client ports from the beginning of its start, until [ClientPort] takes the sockets
/// over with their waiting connections. Each refused or closed connection would lengthen a gRPC client's backoff.
///
/// Not part of the embedding API. Confined to the thread that starts the member.
public final class ClientSockets implements AutoCloseable {
    private final Config config;
    private final Map<String, ServerChannel> channelsByAddress = new HashMap<>();

    /// Creates an instance that does not listen yet.
    public ClientSockets(Config config) {
        this.config = config;
    }

    /// Listens on each port whose socket is not open. A member closes its sockets when it stops or fails to start.
    void listen() throws BindFailure {
        var urls = new ArrayList<>(config.addresses().listenClient());
        urls.addAll(config.settings().get(MemberSetting.LISTEN_CLIENT_HTTP_URLS));
        boolean reusePort = config.settings().get(MemberSetting.SOCKET_REUSE_PORT);
        channelsByAddress.values().removeIf(channel -> !channel.isOpen());
        for (var url : urls) {
            if (url.isSocketFile() || channelsByAddress.containsKey(url.address())) {
                continue;
            }
            var address = Listeners.tcpAddress(url);
            if (address.getPort() == 0) {
                continue;
            }
            try {
                channelsByAddress.put(url.address(), ListeningChannels.open(address, reusePort));
            } catch (IOException e) {
                throw new BindFailure("tcp", url.address(), e);
            }
        }
    }

    /// Like [#listen], but leaves a failure to its next call.
    public void tryListen() {
        try {
            listen();
        } catch (BindFailure _) {
            // As in etcd, an occupied peer port is reported first.
        }
    }

    /// Returns the address with its listening channel, if it has one.
    MuxListener.Address withChannel(MuxListener.Address address) {
        return new MuxListener.Address(
                address.socket(),
                address.displayAddress(),
                address.security(),
                address.options(),
                channelsByAddress.get(address.displayAddress()));
    }

    /// Closes the sockets that no member has taken over.
    @Override
    public void close() {
        channelsByAddress.values().forEach(ListeningChannels::closeIfUnused);
    }
}

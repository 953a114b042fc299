package dev.cetera.net;

import dev.cetera.tls.RevocationMonitor;
import io.netty.channel.Channel;
import java.util.function.Consumer;

/// A connection whose certificate can be revoked. Thread-safe.
///
/// @param replacement asks for a new connection, in the way of the channel's protocol
public record RevocableChannel(Channel channel, Consumer<RevocationMonitor.Cause> replacement)
        implements RevocationMonitor.Connection {
    @Override
    public String remoteAddress() {
        return Connections.remoteAddress(channel);
    }

    @Override
    public void replace(RevocationMonitor.Cause cause) {
        channel.eventLoop().execute(() -> replacement.accept(cause));
    }

    @Override
    public void abort() {
        channel.eventLoop().execute(() -> Connections.abort(channel));
    }
}

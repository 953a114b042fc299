package dev.cetera.net;

import dev.cetera.heap.HeapPool;
import dev.cetera.memory.ClientMemory;
import io.netty.channel.ChannelException;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.nio.channels.spi.SelectorProvider;

/// A channel that cannot be created, as in a process that has reached its open-file limit.
public final class UnopenableChannel extends NioSocketChannel {
    /// Always fails. Netty calls it.
    public UnopenableChannel() {
        super(throwTooManyOpenFiles());
    }

    private static SelectorProvider throwTooManyOpenFiles() {
        throw new ChannelException("Too many open files");
    }

    /// One event loop, from which no connection can be opened.
    public static EventLoops eventLoops() {
        return new EventLoops(
                NioIoHandler.newFactory(),
                NioServerSocketChannel.class,
                UnopenableChannel.class,
                NioServerDomainSocketChannel.class,
                UnopenableChannel.class,
                1,
                ConnectionLimit.ofProcess(),
                new HeapPool(0),
                ClientMemory.UNSENT_BYTES);
    }
}

package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.heap.HeapPlan;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.tls.ClientTls;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests truncated, idle and malformed streams from a fake peer on a raw socket.
final class BrokenStreamTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String OK_RESPONSE_HEAD =
            "HTTP/1.1 200 OK\r\nX-Server-Version: 3.3.27\r\nTransfer-Encoding: chunked\r\n\r\n";

    private final Queue<Socket> connections = new ConcurrentLinkedQueue<>();
    private final AtomicInteger streamRequests = new AtomicInteger();
    private EventLoops eventLoops;
    private ServerSocket serverSocket;
    private TestMember member;

    /// How the fake peer handles a connection after reading its request.
    @FunctionalInterface
    private interface Behaviour {
        void serve(Socket socket, String request) throws IOException;
    }

    @BeforeEach
    void open() throws IOException {
        eventLoops = EventLoops.create();
        serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        member = new TestMember(1, eventLoops, 0, options -> options.withIdleTimeoutNanos(TimeUnit.SECONDS.toNanos(1)));
    }

    @AfterEach
    void close() throws IOException {
        serverSocket.close();
        for (var socket : connections) {
            socket.close();
        }
        member.close();
        eventLoops.close();
    }

    private void startFakePeer(Behaviour behaviour) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (true) {
                    var socket = serverSocket.accept();
                    connections.add(socket);
                    Thread.ofPlatform().daemon().start(() -> serve(behaviour, socket));
                }
            } catch (IOException e) {
                // The test is over.
            }
        });
        member.start(member.asMember(), Member.of(2, List.of("http://127.0.0.1:" + serverSocket.getLocalPort()), "m2"));
    }

    private void serve(Behaviour behaviour, Socket socket) {
        try {
            var request = new StringBuilder();
            while (request.indexOf("\r\n\r\n") < 0) {
                int next = socket.getInputStream().read();
                if (next < 0) {
                    return;
                }
                request.append((char) next);
            }
            if (request.toString().startsWith("GET /raft/stream/")) {
                streamRequests.incrementAndGet();
            }
            behaviour.serve(socket, request.toString());
        } catch (IOException e) {
            // The member closed the connection, which the tests expect.
        }
    }

    private static void write(Socket socket, String head, byte[] chunk) throws IOException {
        var out = socket.getOutputStream();
        out.write((head + Integer.toHexString(chunk.length) + "\r\n").getBytes(US_ASCII));
        out.write(chunk);
        out.write("\r\n".getBytes(US_ASCII));
        out.flush();
    }

    private static byte[] frame(Message message) {
        byte[] bytes = MessageCodec.encode(message);
        return ByteBuffer.allocate(8 + bytes.length)
                .putLong(bytes.length)
                .put(bytes)
                .array();
    }

    @Test
    void truncatedFrameIsNotDelivered() {
        var message = new Message.TimeoutNow(1, 2, 3);
        startFakePeer((socket, request) -> {
            byte[] frame = frame(message);
            if (request.contains("/message/")) {
                write(socket, OK_RESPONSE_HEAD, frame);
                write(socket, "", java.util.Arrays.copyOf(frame, frame.length - 3));
            }
            socket.close();
        });
        await("a second attempt, and a third", TIMEOUT, () -> streamRequests.get() > 6);
        assertThat(member.raftReceiver.received).isNotEmpty().allMatch(message::equals);
        assertThat(member.raftReceiver.received.size()).isLessThanOrEqualTo(streamRequests.get());
    }

    @Test
    void malformedFrameClosesTheStream() {
        startFakePeer((socket, request) -> {
            if (request.contains("/msgapp/")) {
                write(socket, OK_RESPONSE_HEAD, new byte[] {0, 0, 77});
            } else {
                write(socket, OK_RESPONSE_HEAD, frame(new Message.TimeoutNow(1, 3, 3))); // in another member's name
                write(socket, "", frame(new Message.TimeoutNow(7, 2, 3))); // for another member
                write(socket, "", frame(new Message.TimeoutNow(1, 2, 3)));
                write(socket, "", new byte[] {0, 0, 0, 0, 0, 0, 0, 1, (byte) 0x80});
            }
        });
        await("more attempts", TIMEOUT, () -> streamRequests.get() > 6);
        assertThat(member.raftReceiver.received).isNotEmpty().allMatch(new Message.TimeoutNow(1, 2, 3)::equals);
    }

    @Test
    void idleStreamTimesOutAndIsRedialed() {
        var responds = new AtomicBoolean(true);
        startFakePeer((socket, request) -> {
            if (responds.get()) {
                socket.getOutputStream().write(OK_RESPONSE_HEAD.getBytes(US_ASCII)); // and then nothing
                socket.getOutputStream().flush();
            }
        });
        await("it was there", TIMEOUT, () -> member.peerTransport.activeSince(2).isPresent());
        // A reconnection would make the peer active again between two polls.
        responds.set(false);
        await("it is not", TIMEOUT, () -> member.peerTransport.activeSince(2).isEmpty());
        await("another attempt", TIMEOUT, () -> streamRequests.get() > 2);
    }

    @Test
    void unresponsivePeerQueuesABoundedNumberOfMessages() {
        startFakePeer((socket, request) -> {});
        int sent = 0;
        while (member.raftReceiver.timesUnreachable(2) == 0) {
            member.peerTransport.send(List.of(new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT)));
            sent++;
        }
        assertThat(sent).isBetween(64, 100);
        await("what is under way is given up too", TIMEOUT, () -> member.raftReceiver.timesUnreachable(2) > 4);
        assertThat(member.peerTransport.activeSince(2)).isEmpty();
    }

    @Test
    void entriesForAnUnresponsivePeerAreBoundedAndCountInTheHeapPool() {
        startFakePeer((socket, request) -> {});
        int entryBytes = 4 << 20;
        var entry = new Entry(3, 1, EntryType.NORMAL, new byte[entryBytes]);
        member.peerTransport.send(Collections.nCopies(60, new Message.Append(2, 1, 3, 0, 0, List.of(entry), 0)));
        long limitBytes = HeapPlan.CURRENT.bytes(HeapPlan.Budget.OUTBOUND_MESSAGES);
        assertThat(eventLoops.heapPool().usedBytes()).isBetween((long) entryBytes, limitBytes + 2L * entryBytes);
    }

    @Test
    void nextResolvedAddressIsTriedAfterConnectionRefused() throws IOException {
        var addresses = new InetAddress[] {InetAddress.ofLiteral("127.0.0.2"), InetAddress.ofLiteral("127.0.0.1")};
        var dialer = new Dialer(
                eventLoops, ClientTls.withoutFiles(), TimeUnit.SECONDS.toNanos(2), _ -> addresses, Runnable::run);
        var time = TimeSource.system();
        var log = new MergeLogger("rafthttp", time, () -> Releases.OLDEST);
        var peerContext = new PeerContext(
                member.raftReceiver,
                PeerOptions.of(List.of(member.url()), TimeUnit.SECONDS.toNanos(1)),
                new Metrics(Metrics.Detail.BASIC),
                time,
                log,
                dialer,
                new MessageReceiver(member.raftReceiver, log, log, new Metrics(Metrics.Detail.BASIC)),
                Runnable::run);
        var urls = new UrlPicker(List.of(new PeerUrl("http", "two", serverSocket.getLocalPort())));
        var loop = eventLoops.clientLoops().next();
        var reader = new StreamReader(
                2,
                StreamType.MESSAGE,
                new PeerStatus(2, time, log, () -> {}, () -> false),
                urls,
                peerContext,
                loop,
                () -> {});
        loop.execute(reader::start);
        serverSocket.setSoTimeout((int) TIMEOUT.toMillis());
        try (var socket = serverSocket.accept()) {
            assertThat(socket.getInputStream().read()).isEqualTo('G'); // GET
        } finally {
            loop.execute(reader::close);
        }
    }

    @Test
    void streamRequestIsRetriedAfterClusterIdMismatch() {
        startFakePeer((socket, request) -> socket.getOutputStream()
                .write(String.join(
                                "\r\n",
                                "HTTP/1.1 412 Precondition Failed",
                                "X-Server-Version: 3.3.27",
                                "X-Etcd-Cluster-Id: abc",
                                "Content-Length: 20",
                                "",
                                "cluster ID mismatch\n")
                        .getBytes(US_ASCII)));
        await("more attempts", TIMEOUT, () -> streamRequests.get() > 4);
        assertThat(member.raftReceiver.removed).isFalse();
        assertThat(member.peerTransport.activeSince(2)).isEmpty();
    }

    @Test
    void aFencedProposalWithoutAStreamGoesToAPathThatEtcdDoesNotServe() {
        var posts = new ConcurrentLinkedQueue<String>();
        startFakePeer((_, request) ->
                request.lines().filter(line -> line.startsWith("POST")).forEach(posts::add));
        member.peerTransport.send(
                List.of(new Message.Propose(2, 1, 3, List.of(new Message.Payload(EntryType.NORMAL, new byte[1])))));
        await("the request", TIMEOUT, () -> !posts.isEmpty());
        assertThat(posts).containsExactly("POST /raft/fenced HTTP/1.1");
    }
}

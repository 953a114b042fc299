package dev.cetera.testkit;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/// A name server on loopback that serves SRV records only. While it is open, this JVM's SRV lookups go to it.
/// Thread-safe.
public final class DnsServer implements AutoCloseable {
    private static final String PROPERTY = "java.naming.provider.url";
    private static final int HEADER_BYTES = 12;
    private static final int AUTHORITATIVE_RESPONSE = 0x8580;
    private static final int SERVER_FAILURE = 2;
    private static final int NAME_ERROR = 3;
    private static final int TYPE_SRV = 33;

    private record Target(int priority, int weight, String host, int port) {}

    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final Map<String, List<Target>> records = new ConcurrentHashMap<>();
    private final Set<String> failingNames = ConcurrentHashMap.newKeySet();
    private final String url = "dns://127.0.0.1:" + socket.getLocalPort();

    public DnsServer() throws IOException {
        System.setProperty(PROPERTY, url);
        var thread = new Thread(this::serve, "dns");
        thread.setDaemon(true);
        thread.start();
    }

    /// Adds a record of priority 0 and weight 0. Names have no final dot.
    public void add(String name, String host, int port) {
        add(name, 0, 0, host, port);
    }

    public void add(String name, int priority, int weight, String host, int port) {
        records.computeIfAbsent(name, key -> new CopyOnWriteArrayList<>())
                .add(new Target(priority, weight, host, port));
    }

    /// Responds to queries for a name with SERVFAIL.
    public void fail(String name) {
        failingNames.add(name);
    }

    private void serve() {
        try {
            while (true) {
                var packet = new DatagramPacket(new byte[512], 512);
                socket.receive(packet);
                var response = respond(packet.getData());
                socket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
            }
        } catch (IOException e) {
            socket.close();
        }
    }

    private byte[] respond(byte[] bytes) {
        var query = ByteBuffer.wrap(bytes);
        var labels = new StringBuilder();
        int offset = HEADER_BYTES;
        for (int length = query.get(offset); length > 0; length = query.get(offset)) {
            labels.append('.').append(new String(bytes, offset + 1, length, US_ASCII));
            offset += 1 + length;
        }
        var name = labels.substring(1);
        var targets = List.copyOf(records.getOrDefault(name, List.of()));
        int code = failingNames.contains(name) ? SERVER_FAILURE : targets.isEmpty() ? NAME_ERROR : 0;
        var response = ByteBuffer.allocate(1024)
                .putShort(query.getShort(0))
                .putShort((short) (AUTHORITATIVE_RESPONSE | code))
                .putShort((short) 1)
                .putShort((short) targets.size())
                .putInt(0)
                .put(bytes, HEADER_BYTES, offset + 5 - HEADER_BYTES);
        for (var target : targets) {
            response.putShort((short) (0xc000 | HEADER_BYTES)) // a pointer to the question's name
                    .putShort((short) TYPE_SRV)
                    .putShort((short) 1)
                    .putInt(60)
                    .putShort((short) (8 + target.host().length()))
                    .putShort((short) target.priority())
                    .putShort((short) target.weight())
                    .putShort((short) target.port());
            for (var label : target.host().split("\\.", -1)) {
                response.put((byte) label.length()).put(label.getBytes(US_ASCII));
            }
            response.put((byte) 0);
        }
        var encoded = new byte[response.position()];
        response.get(0, encoded);
        return encoded;
    }

    @Override
    public void close() {
        System.clearProperty(PROPERTY);
        socket.close();
    }
}

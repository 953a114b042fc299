package dev.cetera.lab.interop.upkeep;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Properties;
import java.util.StringJoiner;

/// A name server for a host of `Namespaces`, as a program. For each query it reads a file of lines `NAME=IPV4`. A query
/// for any other name, and so every reverse query, gets no response.
final class ZoneFileServer {
    private static final int PORT = 53;
    private static final int HEADER_BYTES = 12;
    private static final short AUTHORITATIVE_RESPONSE = (short) 0x8580;
    private static final short TYPE_A = 1;
    private static final short CLASS_IN = 1;

    private ZoneFileServer() {}

    /// @param arguments the address to listen on, and the file
    static void main(String[] arguments) throws IOException {
        try (var socket = new DatagramSocket(PORT, InetAddress.ofLiteral(arguments[0]))) {
            System.out.println("ready");
            while (true) {
                var packet = new DatagramPacket(new byte[512], 512);
                socket.receive(packet);
                var zone = new Properties();
                try (var in = Files.newInputStream(Path.of(arguments[1]))) {
                    zone.load(in);
                }
                var response = respond(packet.getData(), zone);
                if (response.length > 0) {
                    socket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
                }
            }
        }
    }

    private static byte[] respond(byte[] query, Properties zone) {
        var name = new StringJoiner(".");
        int offset = HEADER_BYTES;
        for (; query[offset] > 0; offset += 1 + query[offset]) {
            name.add(new String(query, offset + 1, query[offset], US_ASCII));
        }
        var response = ByteBuffer.allocate(1024);
        var address = zone.getProperty(name.toString());
        if (address == null) {
            return new byte[0];
        }
        boolean hasRecord = ByteBuffer.wrap(query).getShort(offset + 1) == TYPE_A;
        response.put(query, 0, 2) // the ID
                .putShort(AUTHORITATIVE_RESPONSE)
                .putShort((short) 1)
                .putShort((short) (hasRecord ? 1 : 0))
                .putInt(0)
                .put(query, HEADER_BYTES, offset + 5 - HEADER_BYTES);
        if (hasRecord) {
            response.putShort((short) (0xc000 | HEADER_BYTES)) // a pointer to the question's name
                    .putShort(TYPE_A)
                    .putShort(CLASS_IN)
                    .putInt(1)
                    .putShort((short) 4)
                    .put(InetAddress.ofLiteral(address).getAddress());
        }
        return Arrays.copyOf(response.array(), response.position());
    }
}

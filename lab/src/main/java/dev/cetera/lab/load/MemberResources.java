package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// What a member's process holds, as reported by Linux, or the maxima of several such samples.
///
/// @param memoryBytes the memory that the kernel cannot reclaim, including `socketBytes`
/// @param socketBytes the buffers of the connections that the member has accepted
record MemberResources(long memoryBytes, long socketBytes, long files, long threads, long directoryBytes) {
    static final MemberResources NONE = new MemberResources(0, 0, 0, 0, 0);

    /// The received, the reserved and the queued bytes of a socket in the output of `ss`. A container is charged for
    /// all.
    private static final Pattern SOCKET_MEMORY = Pattern.compile("skmem:\\(r(\\d+),[^)]*?,f(\\d+),w(\\d+)");

    /// Returns [#NONE] if the member has ended.
    static MemberResources of(Member member) throws IOException, InterruptedException {
        if (!member.isAlive()) {
            return NONE;
        }
        long pid = member.pid();
        long socketBytes = socketBytes(Connections.parse(member.endpoint()).getPort(), member.peerPort());
        try (var files = Files.list(Path.of("/proc/" + pid + "/fd"));
                var threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
            return new MemberResources(
                    ProcessFigures.unreclaimableBytes(pid) + socketBytes,
                    socketBytes,
                    files.count(),
                    threads.count(),
                    DiskFigures.size(member.dataDir()));
        } catch (IOException | UncheckedIOException _) {
            return NONE;
        }
    }

    private static long socketBytes(int clientPort, int peerPort) throws IOException, InterruptedException {
        var process = new ProcessBuilder("ss", "-tmnH", "sport = :" + clientPort + " or sport = :" + peerPort)
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        if (process.waitFor() != 0) {
            throw new IOException("ss failed: " + output);
        }
        long sum = 0;
        for (var socket = SOCKET_MEMORY.matcher(output); socket.find(); ) {
            for (int field = 1; field <= socket.groupCount(); field++) {
                sum += Integer.parseUnsignedInt(socket.group(field)); // a briefly negative counter is printed unsigned
            }
        }
        return sum;
    }

    MemberResources max(MemberResources other) {
        return new MemberResources(
                Math.max(memoryBytes, other.memoryBytes),
                Math.max(socketBytes, other.socketBytes),
                Math.max(files, other.files),
                Math.max(threads, other.threads),
                Math.max(directoryBytes, other.directoryBytes));
    }

    /// Returns the figures by name, in a fixed order.
    Map<String, Long> figures() {
        var figures = new LinkedHashMap<String, Long>();
        figures.put("memory, MiB", memoryBytes >> 20);
        figures.put("socket buffers, MiB", socketBytes >> 20);
        figures.put("open files", files);
        figures.put("threads", threads);
        figures.put("directory, MiB", directoryBytes >> 20);
        return figures;
    }
}

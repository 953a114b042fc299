package dev.cetera.lab.interop.peer;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.StateDigest;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.assertj.core.api.SoftAssertions;
import org.assertj.core.api.junit.jupiter.InjectSoftAssertions;
import org.assertj.core.api.junit.jupiter.SoftAssertionsExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Invalid input on the peer port is rejected and logged once. It changes neither the term, the leader,
/// the membership nor a key, and no member stops.
@ExtendWith(SoftAssertionsExtension.class)
@Tag("interop")
class PeerPortInteropTest {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final int REPETITIONS = 30;

    /// The log lines allowed for one kind of error, however often it occurs: one for each of two listeners.
    private static final int MAX_LOG_LINES = 2;

    private static final String REJECTED = "4\\d\\d .*|500 .*|" + PeerPort.NO_RESPONSE;
    private static final String UNKNOWN_MEMBER_ID = "deadbeef00000001";

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Cluster cluster;

    @InjectSoftAssertions
    private SoftAssertions softly;

    private Member leader;
    private Member target;
    private Member otherFollower;
    private State expectedState;
    /// Where the log of `target` ended before the test.
    private long logOffset;

    /// What must not change.
    private record State(long term, long leader, Set<Object> members, StateDigest contents) {}

    @BeforeAll
    static void start() throws Exception {
        // Long enough that a busy machine causes no election.
        cluster = SCOPE.closing(Cluster.of(SCOPE.directory(), 3, "--election-timeout=5000", "--heartbeat-interval=500"))
                .start(Collections.nCopies(3, Program.underTest()));
    }

    @BeforeEach
    void recordInitialState() throws Exception {
        for (Member member : cluster.members()) {
            // Restart a member that died, so that only the test that stopped it fails.
            if (!member.isAlive()) {
                member.start(member.program());
            }
        }
        leader = cluster.leader();
        target = cluster.membersExcept(leader).getFirst();
        otherFollower = cluster.membersExcept(leader).getLast();
        put(leader, 50);
        expectedState = state();
        logOffset = target.logLength();
    }

    private State state() {
        StatusResponse status = cluster.status(target);
        var members = new HashSet<Object>(cluster.connection(target)
                .cluster(CALL_TIMEOUT)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList());
        return new State(status.getRaftTerm(), status.getLeader(), members, cluster.awaitConvergence());
    }

    private void put(Member member, int count) throws InterruptedException {
        cluster.connection(member)
                .putAll(count, i -> putRequest(ByteString.copyFromUtf8("key/" + i), ByteString.copyFromUtf8("value")));
    }

    @AfterEach
    void assertStateUnchanged() throws Exception {
        for (Member member : cluster.members()) {
            assertThat(member.isAlive())
                    .as(member.name() + " runs\n" + member.logTail())
                    .isTrue();
        }
        assertThat(state()).isEqualTo(expectedState);
        put(target, 10);
        cluster.awaitConvergence();
    }

    @Test
    void wrongClusterVersionOrSenderIsRejectedAndLoggedOnce() throws Exception {
        PeerPort port = PeerPort.of(cluster, target, otherFollower);
        String streamPrefix = "/raft/stream/message/";
        String streamPath = streamPrefix + Long.toHexString(cluster.idOf(otherFollower, target));
        byte[] message = heartbeat(1).bytes();
        for (String path : List.of("/raft", "/raft/snapshot")) {
            assertRejected(
                    "412 cluster ID mismatch",
                    port.withHeader("X-Etcd-Cluster-ID", "abc").post(path, message));
            assertRejected(
                    "412 incompatible version",
                    port.withHeader("X-Server-Version", "2.3.0").post(path, message));
            assertRejected(
                    "412 incompatible version",
                    port.withHeader("X-Min-Cluster-Version", "9.0.0").post(path, message));
            assertRejected("405 Method Not Allowed", port.get(path));
        }
        assertRejected(
                "412 cluster ID mismatch",
                port.withHeader("X-Etcd-Cluster-ID", "abc").get(streamPath));
        assertRejected(
                "412 incompatible version",
                port.withHeader("X-Server-Version", "2.3.0").get(streamPath));
        assertRejected(
                "412 to field mismatch", port.withHeader("X-Raft-To", "abc").get(streamPath));
        assertRejected("404 invalid from", port.get(streamPrefix + "xyz"));
        assertRejected("404 error sender not found", port.get(streamPrefix + UNKNOWN_MEMBER_ID));
        assertRejected("404 invalid path", port.get("/raft/stream/msgappv2/" + UNKNOWN_MEMBER_ID));
        assertRejected("405 Method Not Allowed", port.post(streamPath, message));
        assertRejected("404 404 page not found", port.get("/raft/xyz"));
        for (int i = 0; i < REPETITIONS; i++) {
            assertRejected(
                    "412 cluster ID mismatch",
                    port.withHeader("X-Etcd-Cluster-ID", "abc").post("/raft", message));
            assertRejected("404 error sender not found", port.get(streamPrefix + UNKNOWN_MEMBER_ID));
        }
        assertLoggedOnce("cluster ID mismatch");
        assertLoggedOnce(UNKNOWN_MEMBER_ID);
    }

    private void assertRejected(String expected, String response) {
        softly.assertThat(response).isEqualTo(expected);
    }

    /// Ignores the summaries of repeated lines, of which there is one a second.
    private void assertLoggedOnce(String text) throws IOException {
        softly.assertThat(target.logFrom(logOffset)
                        .lines()
                        .filter(line -> line.contains(text) && !line.contains(" [merged ")))
                .as("lines with \"" + text + "\"")
                .hasSizeLessThanOrEqualTo(MAX_LOG_LINES);
    }

    @Test
    void malformedPeerMessagesAreRejected() throws Exception {
        PeerPort port = PeerPort.of(cluster, target, otherFollower);
        var random = new Random(7);
        assertRejected("400 error unmarshaling raft message", port.post("/raft", new byte[] {10, 50, 1}));
        byte[] validMessage = heartbeat(1).bytes();
        for (int i = 0; i < REPETITIONS; i++) {
            byte[] noise = new byte[1 + random.nextInt(2000)];
            random.nextBytes(noise);
            noise[0] = (byte) 0x0f; // no field ends like this: none of the noise is a message by chance
            softly.assertThat(port.post("/raft", noise)).matches(REJECTED);
            softly.assertThat(port.post("/raft/snapshot", noise)).matches(REJECTED);
            softly.assertThat(port.post("/raft", Arrays.copyOf(validMessage, validMessage.length - 1)))
                    .matches(REJECTED);
            sendRaw(port, noise);
        }
        for (String text : List.of(
                "GET /raft HTTP/9.9\r\n\r\n",
                "POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: -5\r\n\r\n",
                "POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello",
                "GET / HTTP/1.1\r\nX: " + "y".repeat(100_000) + "\r\n\r\n",
                "GET /" + "z".repeat(100_000) + " HTTP/1.1\r\n\r\n",
                "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nthis is no frame of any kind",
                "\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003")) {
            sendRaw(port, text.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    /// Sends the bytes and waits until the connection closes, with or without a response.
    private static void sendRaw(PeerPort port, byte[] bytes) throws IOException {
        try (Socket socket = port.connect()) {
            socket.setSoTimeout((int) CALL_TIMEOUT.toMillis());
            OutputStream out = socket.getOutputStream();
            out.write(bytes);
            out.flush();
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException e) {
            // The server may close the connection before everything is sent.
            assertThat(e).hasMessageMatching(".*(reset|Broken pipe|closed).*");
        }
    }

    /// From `otherFollower` to `target`, at index 0.
    private RaftMessage heartbeat(long term) {
        return message(RaftMessage.HEARTBEAT, term);
    }

    private RaftMessage message(int type, long term) {
        return RaftMessage.of(type, cluster.idOf(target, leader), cluster.idOf(otherFollower, leader), term);
    }

    /// The messages are well-formed and come from a member, but must be ignored.
    @Test
    void localStaleAndUnsolicitedRaftMessagesAreIgnored() throws Exception {
        PeerPort port = PeerPort.of(cluster, target, otherFollower);
        long term = expectedState.term();
        var noise = ByteString.copyFromUtf8("no request of any version");
        var messages = new ArrayList<RaftMessage>();
        for (int type : List.of(
                RaftMessage.HUP,
                RaftMessage.BEAT,
                RaftMessage.UNREACHABLE,
                RaftMessage.SNAP_STATUS,
                RaftMessage.CHECK_QUORUM,
                42,
                -1)) {
            messages.add(message(type, 0));
            messages.add(message(type, term));
        }
        // Messages with an earlier term or without one: a leader's messages are valid only in its term.
        for (long staleTerm : new long[] {0, 1}) {
            messages.add(message(RaftMessage.APP, staleTerm)
                    .withPosition(1, 3, 1L << 40)
                    .withEntry(RaftMessage.entry(0, 1, 4, noise)));
            messages.add(message(RaftMessage.HEARTBEAT, staleTerm).withPosition(0, 0, 1L << 40));
            messages.add(message(RaftMessage.TIMEOUT_NOW, staleTerm));
            messages.add(message(RaftMessage.READ_INDEX_RESP, staleTerm));
            messages.add(message(RaftMessage.APP_RESP, staleTerm).withPosition(0, 1L << 40, 0));
        }
        // Unsolicited responses, and one from a non-member.
        messages.add(message(RaftMessage.APP_RESP, term).withPosition(0, 1L << 40, 0));
        messages.add(message(RaftMessage.HEARTBEAT_RESP, term).withPosition(0, 1L << 40, 0));
        messages.add(RaftMessage.of(
                RaftMessage.APP_RESP,
                cluster.idOf(target, leader),
                Long.parseUnsignedLong(UNKNOWN_MEMBER_ID, 16),
                term));
        for (RaftMessage message : messages) {
            for (int i = 0; i < 3; i++) {
                softly.assertThat(port.post(message)).as(message.toString()).matches("204|" + REJECTED);
            }
        }
    }

    /// Replays a captured heartbeat after its sender has lost the leadership.
    @Test
    void replayedHeartbeatOfAFormerLeaderIsIgnored() throws Exception {
        PeerPort leaderPort = PeerPort.of(cluster, leader, target);
        byte[] heartbeat;
        target.suspend();
        try {
            heartbeat = leaderPort.capture(RaftMessage.HEARTBEAT);
        } finally {
            target.resume();
        }
        cluster.moveLeader(otherFollower);
        put(otherFollower, 50);
        expectedState = state();
        PeerPort port = PeerPort.of(cluster, target, leader);
        for (int i = 0; i < REPETITIONS; i++) {
            softly.assertThat(port.post("/raft", heartbeat)).startsWith("204");
        }
    }

    /// Snapshots at a past and at a future index, whose database is random, empty or
    /// truncated. None leaves a file on disk.
    @Test
    void invalidSnapshotsAreRejectedAndLeaveNoFiles() throws Exception {
        PeerPort port = PeerPort.of(cluster, target, leader);
        long to = cluster.idOf(target, leader);
        long from = cluster.idOf(leader, target);
        byte[] file = Files.readAllBytes(target.dataDir().resolve("member/snap/db"));
        byte[] noise = new byte[32 * 1024];
        new Random(5).nextBytes(noise);
        for (long index : new long[] {2, 1_000_000}) {
            RaftMessage message = RaftMessage.of(RaftMessage.SNAP, to, from, expectedState.term())
                    .withSnapshot(snapshot(index, expectedState.term()));
            for (byte[] db : List.of(noise, new byte[0], Arrays.copyOf(file, file.length / 2 + 7))) {
                softly.assertThat(port.post("/raft/snapshot", framed(message, db)))
                        .as("index " + index + ", " + db.length + " bytes")
                        .matches(REJECTED);
            }
        }
        assertRejected(
                "400 wrong raft message type",
                port.post("/raft/snapshot", framed(heartbeat(expectedState.term()), file)));
        assertNoSnapshotFilesRemain();
    }

    private static ByteString snapshot(long index, long term) {
        return RaftMessage.snapshot(ByteString.copyFromUtf8("{}"), index, term);
    }

    private static byte[] framed(RaftMessage message, byte[] db) {
        byte[] head = message.bytes();
        return ByteString.copyFrom(ByteBuffer.allocate(8).putLong(head.length).flip())
                .concat(ByteString.copyFrom(head))
                .concat(ByteString.copyFrom(db))
                .toByteArray();
    }

    private void assertNoSnapshotFilesRemain() throws IOException {
        try (var files = Files.list(target.dataDir().resolve("member/snap"))) {
            softly.assertThat(files.map(Path::getFileName).map(Path::toString)).containsExactly("db");
        }
    }

    /// Connections that send nothing, or stall within a request. That they time out is covered by the
    /// server's own tests.
    @Test
    void stalledPeerConnectionsDoNotBlockWrites() throws Exception {
        PeerPort port = PeerPort.of(cluster, target, otherFollower);
        List<String> partialRequests = List.of(
                "",
                "GE",
                "POST /raft HTTP/1.1\r\nHo",
                "PRI * HTTP/2.0\r\n",
                "POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: 100000\r\n\r\nsome");
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 200; i++) {
                Socket socket = port.connect();
                sockets.add(socket);
                socket.getOutputStream()
                        .write(partialRequests.get(i % partialRequests.size()).getBytes(StandardCharsets.US_ASCII));
            }
            put(target, 50);
            put(leader, 50);
            expectedState = state();
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    /// A copy of a member's data directory starts on other ports with the same member ID. The original
    /// member is unaffected, and no acknowledged write is lost.
    @Test
    @Tag("release")
    void cloneWithTheSameMemberIdDoesNotDisruptTheCluster() throws Exception {
        target.terminate();
        copy(target.dataDir(), SCOPE.directory().resolve("copy.etcd"));
        target.start(target.program());
        try (Member copy = Member.create(SCOPE.directory(), "copy")) {
            // With the cluster's timeouts: shorter ones would have it campaign again and again.
            copy.launch(
                    target.program(), "--name=" + target.name(), "--election-timeout=5000", "--heartbeat-interval=500");
            Await.await(
                    "the peers connect to the copy",
                    CALL_TIMEOUT.multipliedBy(3),
                    () -> copy.logFrom(0).contains("became active"));
            put(leader, 200);
            put(otherFollower, 200);
            expectedState = state();
        }
        put(leader, 200);
        cluster.awaitConvergence();
        expectedState = state();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var paths = Files.walk(from)) {
            for (Path source : paths.toList()) {
                Files.copy(source, to.resolve(from.relativize(source).toString()));
            }
        }
    }
}

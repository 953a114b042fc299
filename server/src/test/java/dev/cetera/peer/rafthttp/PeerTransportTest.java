package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.http.BusyThreads;
import dev.cetera.logs.LogLines;
import dev.cetera.net.EventLoops;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PeerTransportTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final List<AutoCloseable> closeables = new ArrayList<>();
    private EventLoops eventLoops;

    @BeforeEach
    void open() {
        eventLoops = EventLoops.create();
    }

    @AfterEach
    void close() throws Exception {
        for (var member : closeables) {
            member.close();
        }
        eventLoops.close();
    }

    private TestMember member(long id) {
        return member(id, 0, options -> options);
    }

    private TestMember member(long id, int port, UnaryOperator<PeerOptions> optionsCustomizer) {
        var member = new TestMember(id, eventLoops, port, optionsCustomizer);
        closeables.add(member);
        return member;
    }

    private static void awaitStreams(TestMember member, long peerId) {
        await("streams to " + peerId, TIMEOUT, () -> hasStreams(member, peerId));
    }

    private static Message append(long to, long from, long term, long prev, int count) {
        var entries = new ArrayList<Entry>();
        for (int i = 1; i <= count; i++) {
            entries.add(new Entry(term, prev + i, EntryType.NORMAL, ("value " + (prev + i)).getBytes(US_ASCII)));
        }
        return new Message.Append(to, from, term, prev == 0 ? 0 : term, prev, entries, prev);
    }

    @Test
    void streamsCarryMessagesBothWaysInOrder() {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member1, 2);
        awaitStreams(member2, 1);
        var appends = new ArrayList<Message>();
        var responses = new ArrayList<Message>();
        for (int i = 0; i < 500; i++) {
            appends.add(append(2, 1, 3, i * 4L, 4));
            responses.add(new Message.AppendAccepted(1, 2, 3, i * 4L));
        }
        member1.peerTransport.send(appends);
        member2.peerTransport.send(responses);
        await("all there", TIMEOUT, () -> member2.raftReceiver.received.size() == 500);
        await("all back", TIMEOUT, () -> member1.raftReceiver.received.size() == 500);
        assertThat(member2.raftReceiver.received).containsExactlyElementsOf(appends);
        assertThat(member1.raftReceiver.received).containsExactlyElementsOf(responses);
        assertThat(member1.peerTransport.activeSince(2)).isPresent();
        await("the stream from 2 is read", TIMEOUT, () -> member1.peerTransport.receivesFrom(2));
        assertThat(member1.peerTransport.receivesFrom(3)).isFalse();
        assertThat(member1.raftReceiver.timesUnreachable(2)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void droppedMessageIsLoggedAsOverloadUnlessTheMemberIsStopping(boolean stopping) {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member1, 2);
        awaitStreams(member2, 1);
        member2.raftReceiver.stopping = stopping;
        member2.raftReceiver.queueFull = !stopping;

        try (var log = new LogLines("rafthttp")) {
            member1.peerTransport.send(List.of(append(2, 1, 3, 0, 1), append(2, 1, 3, 1, 1)));

            // The first is logged before the second is offered.
            await("both appends", TIMEOUT, () -> member2.raftReceiver.offeredMessages.get() == 2);
            assertThat(log.lines.stream().anyMatch(line -> line.contains("receiving buffer is full")))
                    .isEqualTo(!stopping);
        }
    }

    /// Sends a congested member one append, which pauses the stream, and then another and a heartbeat.
    private void sendToCongested(TestMember member2) {
        var member1 = member(1);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member1, 2);
        member2.raftReceiver.congested = true;
        member1.peerTransport.send(List.of(append(2, 1, 3, 0, 1)));
        await("the first append", TIMEOUT, () -> member2.raftReceiver.received.size() == 1);
        member1.peerTransport.send(List.of(append(2, 1, 3, 1, 1)));
        member1.peerTransport.send(List.of(new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT)));
        await(
                "the heartbeat",
                TIMEOUT,
                () -> member2.raftReceiver.received.stream().anyMatch(Message.Heartbeat.class::isInstance));
    }

    @Test
    void appendsWaitInTheStreamWhileTheMemberIsCongested() {
        var member2 = member(
                2,
                0,
                options -> options.withIdleTimeoutNanos(Duration.ofHours(1).toNanos()));
        sendToCongested(member2);
        assertThat(member2.raftReceiver.received).hasSize(2);
        member2.raftReceiver.congested = false;
        await("the second append", TIMEOUT, () -> member2.raftReceiver.received.size() == 3);
    }

    @Test
    void congestionPauseOfTheAppendStreamExpires() {
        var member2 = member(2);
        sendToCongested(member2);
        await("the second append", TIMEOUT, () -> member2.raftReceiver.received.size() == 3);
    }

    /// Otherwise followers would consider a leader with many clients dead.
    @Test
    void messagesArriveHoweverBusyTheEventLoopsOfClientsAre() {
        var member1 = member(1);
        var member2 = member(2);
        try (var _ = new BusyThreads(eventLoops.clientLoops())) {
            member1.start(member1.asMember(), member2.asMember());
            member2.start(member1.asMember(), member2.asMember());
            awaitStreams(member1, 2);
            member1.peerTransport.send(List.of(new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT)));
            await("it arrives", TIMEOUT, () -> !member2.raftReceiver.received.isEmpty());
        }
    }

    @Test
    void pipelineDeliversMessagesToAndFromAnUnknownRemote() {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member2.asMember()); // it does not know member 1, so it opens no stream
        var message = new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT);
        member1.peerTransport.send(List.of(message));
        await("posted", TIMEOUT, () -> member2.raftReceiver.received.size() == 1);
        var response = new Message.HeartbeatReply(1, 2, 3, Message.NO_CONTEXT);
        member2.peerTransport.send(List.of(response));
        await("answered", TIMEOUT, () -> member1.raftReceiver.received.size() == 1);
        assertThat(member2.raftReceiver.received.peek()).isInstanceOf(Message.Heartbeat.class);
        assertThat(member1.raftReceiver.received.peek()).isInstanceOf(Message.HeartbeatReply.class);
    }

    @Test
    void remoteRespondsAtTheMembershipUrlNotTheAdvertisedFlag() {
        var member1 = member(1, 0, _ -> PeerOptions.of(List.of("http://127.0.0.1:1"), 1_000_000_000L));
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member2.asMember());
        member1.peerTransport.send(List.of(new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT)));
        await("posted", TIMEOUT, () -> member2.raftReceiver.received.size() == 1);
        member2.peerTransport.send(List.of(new Message.HeartbeatReply(1, 2, 3, Message.NO_CONTEXT)));
        await("answered", TIMEOUT, () -> member1.raftReceiver.received.size() == 1);
    }

    @Test
    void aRemoteThatHasMovedIsReachedAtTheUrlThatItAnnounces() {
        var member1 = member(1);
        var member2 = member(2);
        member2.start(member2.asMember());
        member2.peerTransport.addRemote(1, List.of("http://127.0.0.1:1"));
        member1.start(member1.asMember(), member2.asMember());
        member1.peerTransport.send(List.of(new Message.Heartbeat(2, 1, 3, 0, Message.NO_CONTEXT)));
        await("posted", TIMEOUT, () -> member2.raftReceiver.received.size() == 1);
        await("the response arrives", TIMEOUT, () -> {
            member2.peerTransport.send(List.of(new Message.HeartbeatReply(1, 2, 3, Message.NO_CONTEXT)));
            return !member1.raftReceiver.received.isEmpty();
        });
    }

    @Test
    void peerUrlsAnnouncedByDialingPeerAreRecorded() {
        var member1 = member(1);
        var member2 = member(2);
        member2.start(Member.of(1, List.of("http://127.0.0.1:1"), "m1"), member2.asMember());
        assertThat(member2.peerTransport.announcedUrls(1)).isEmpty();
        member1.start(member1.asMember(), member2.asMember());
        await(
                "it has dialed",
                TIMEOUT,
                () -> !member2.peerTransport.announcedUrls(1).isEmpty());
        assertThat(member2.peerTransport.announcedUrls(1))
                .isEqualTo(member1.asMember().peerUrls());
    }

    @Test
    void streamsReconnectAfterAPeerRestarts() throws Exception {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member1, 2);
        awaitStreams(member2, 1);
        member2.close();
        await(
                "the loss is known",
                TIMEOUT,
                () -> member1.peerTransport.activeSince(2).isEmpty() && !hasStreams(member1, 2));
        var restarted = member(2, member2.portNumber(), options -> options);
        restarted.start(member1.asMember(), restarted.asMember());
        awaitStreams(member1, 2);
        awaitStreams(restarted, 1);
        member1.peerTransport.send(List.of(append(2, 1, 3, 0, 2)));
        await("it hears again", TIMEOUT, () -> restarted.raftReceiver.received.size() == 1);
    }

    private static boolean hasStreams(TestMember member, long peerId) {
        var peer = member.peerTransport.peer(peerId);
        return peer != null && peer.isStreamAttached(StreamType.APPEND) && peer.isStreamAttached(StreamType.MESSAGE);
    }

    @Test
    void peerIsReachedAtItsUpdatedUrl() {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), Member.of(2, List.of("http://127.0.0.1:1"), "m2"));
        member2.start(member2.asMember());
        var message = new Message.TimeoutNow(2, 1, 3);
        member1.peerTransport.send(List.of(message));
        await("it is not there", TIMEOUT, () -> member1.raftReceiver.timesUnreachable(2) > 0);
        member1.setMembers(member1.asMember(), member2.asMember());
        member1.peerTransport.send(List.of(message));
        await("it is there", TIMEOUT, () -> member2.raftReceiver.received.contains(message));
    }

    @Test
    void aMemberWithSeveralUrlsIsTriedAtEach() {
        var member1 = member(1);
        var member2 = member(2);
        var urls = List.of("http://127.0.0.1:1", "http://127.0.0.1:2", member2.url());
        member1.start(member1.asMember(), Member.of(2, urls, "m2"));
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member2, 1);
    }

    @Test
    void removedMemberLearnsOfItsRemovalFromAPeer() {
        var member1 = member(1);
        var member2 = member(2);
        member1.raftReceiver.remove(2);
        member1.start(member1.asMember());
        member2.start(member1.asMember(), member2.asMember());
        await("told", TIMEOUT, member2.raftReceiver.removed::get);
        assertThat(member1.raftReceiver.removed).isFalse();
    }

    @Test
    void removedPeerIsDisconnected() {
        var member1 = member(1);
        var member2 = member(2);
        member1.start(member1.asMember(), member2.asMember());
        member2.start(member1.asMember(), member2.asMember());
        awaitStreams(member1, 2);
        member1.setMembers(member1.asMember());
        assertThat(member1.peerTransport.peer(2)).isNull();
        assertThat(member1.peerTransport.activeSince(2)).isEmpty();
        await(
                "the other side sees it",
                TIMEOUT,
                () -> member2.peerTransport.activeSince(1).isEmpty());
    }

    @Test
    void peerThatStopsReadingIsDroppedWithoutBlockingOthers() throws Exception {
        var member1 =
                member(1, 0, options -> options.withMaxQueuedBytes(1 << 20).withIdleTimeoutNanos(3_000_000_000L));
        var member3 = member(3);
        try (var slowReader = new Socket(InetAddress.getLoopbackAddress(), member1.portNumber())) {
            member1.start(member1.asMember(), Member.of(2, List.of("http://127.0.0.1:1"), "m2"), member3.asMember());
            member3.start(member1.asMember(), member3.asMember());
            awaitStreams(member1, 3);
            requestStream(slowReader, "msgapp");
            var peer = Objects.requireNonNull(member1.peerTransport.peer(2));
            await("attached", TIMEOUT, () -> peer.isStreamAttached(StreamType.APPEND));
            var entry = new Entry(3, 1, EntryType.NORMAL, new byte[200_000]);
            await("more is sent than all buffers take", TIMEOUT, () -> {
                member1.peerTransport.send(List.of(new Message.Append(2, 1, 3, 0, 0, List.of(entry), 0)));
                return member1.raftReceiver.timesUnreachable(2) > 100;
            });
            member1.peerTransport.send(List.of(append(3, 1, 3, 0, 2)));
            await("others hear", TIMEOUT, () -> member3.raftReceiver.received.size() == 1);
            assertThat(member1.raftReceiver.timesUnreachable(3)).isZero();
            await("it is given up", TIMEOUT, () -> !peer.isStreamAttached(StreamType.APPEND));
        }
    }

    private static void requestStream(Socket socket, String streamType) throws IOException {
        var request =
                "GET /raft/stream/" + streamType + "/2 HTTP/1.1\r\nHost: h\r\nX-Etcd-Cluster-ID: 9ae45c0afb30b22d\r\n"
                        + "X-Server-Version: 3.3.27\r\nX-Min-Cluster-Version: 3.0.0\r\nX-Raft-To: 1\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(US_ASCII));
    }

    @Test
    void malformedPeerUrlsAreRefused() {
        var member1 = member(1);
        member1.start(member1.asMember(), Member.of(2, List.of("nonsense"), "m2"));
        for (var urls : List.of(
                List.of(""),
                List.of("http://"),
                List.of("ftp://a:1"),
                List.of("http://a:70000"),
                List.of("http://a:1/path"),
                List.of("http://127.0.0.1:1", "%zz"))) {
            member1.peerTransport.addRemote(77, urls);
        }
        member1.peerTransport.send(List.of(new Message.TimeoutNow(77, 1, 3), new Message.TimeoutNow(2, 1, 3)));
        await("nobody to send to", TIMEOUT, () -> member1.raftReceiver.timesUnreachable(2) > 0);
        assertThat(member1.raftReceiver.timesUnreachable(77)).isZero();
    }

    @Test
    void beforeStartMembersAreRecordedAndMessagesDropped() {
        var member1 = member(1);
        var member2 = member(2);
        member1.setMembers(member1.asMember(), member2.asMember());
        member1.peerTransport.send(List.of(new Message.TimeoutNow(2, 1, 3)));
        member2.start(member1.asMember(), member2.asMember());
        assertThat(member1.peerTransport.activeSince(2)).isEmpty();
        member1.peerTransport.start(member1.raftReceiver);
        awaitStreams(member1, 2);
        awaitStreams(member2, 1);
        assertThat(member2.raftReceiver.received).isEmpty();
    }

    @Test
    void extensionsUseOnlyAStreamWhoseReaderHasAnnouncedThem() {
        var announcing = member(1);
        var plain = member(2);
        announcing.raftReceiver.supportsFailover = true;
        announcing.start(announcing.asMember(), plain.asMember());
        plain.start(announcing.asMember(), plain.asMember());
        awaitStreams(announcing, 2);
        awaitStreams(plain, 1);

        assertThat(announcing.peerTransport.supportsFailover(2)).isFalse();
        var last = new Message.TimeoutNow(2, 1, 3);
        announcing.peerTransport.send(List.of(new Message.Health(2, 1, new byte[3]), last));
        plain.peerTransport.send(List.of(new Message.Health(1, 2, new byte[3])));
        await("the report", TIMEOUT, () -> announcing.raftReceiver.received.peek() instanceof Message.Health);
        await("the last message", TIMEOUT, () -> plain.raftReceiver.received.contains(last));
        assertThat(plain.raftReceiver.received).containsExactly(last);
    }

    @Test
    void reportsArePostedToAReportingPeerThatCannotDial() {
        var hidden = member(1);
        var other = member(2);
        hidden.raftReceiver.supportsFailover = true;
        other.raftReceiver.supportsFailover = true;
        hidden.start(hidden.asMember(), other.asMember());
        other.start(Member.of(1, List.of("http://127.0.0.1:1"), "m1"), other.asMember());

        await("the posted report", TIMEOUT, () -> {
            other.peerTransport.send(List.of(new Message.Health(1, 2, new byte[3])));
            hidden.peerTransport.send(List.of(new Message.Health(2, 1, new byte[3])));
            return other.raftReceiver.received.peek() instanceof Message.Health;
        });
        assertThat(hidden.peerTransport.supportsFailover(2)).isTrue();
        assertThat(other.peerTransport.receivesFrom(1)).isFalse();
    }
}

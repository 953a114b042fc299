package dev.cetera.http2;

import dev.cetera.heap.HeapSize;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.rpc.DirectConnection;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Writes to the streams of one gRPC connection directly, bypassing grpc-java. The next chunk of a large response is
/// produced only when the stream window, the connection window and the socket can take it. All unread responses of a
/// connection therefore cost one chunk in total, plus the state needed to resume them. A response that stays unread for
/// too long is aborted, because it pins a read view of the store.
///
/// Responses that grpc-java buffers whole are throttled by a [ResponseBacklog].
///
/// Confined to the connection's event loop, except for [#send], [#pass], [#after], [#whenRoom] and [#unsent].
final class Http2StreamWriter implements DirectConnection {
    /// Of a piece. With what the socket's buffer holds, about as much is in memory for each connection.
    private static final int PIECE_BYTES = 64 * 1024;

    /// Of a piece that has to wait for the client.
    private static final int LEAST_BYTES = 4 * 1024;

    /// Of events passed at once, from which on a client that doesn't read them is cut off.
    private static final int MANY_EVENT_BYTES = 256 * 1024;

    /// Of messages passed at once, up to which each has a frame of its own, as from etcd: some clients take a
    /// frame for a message. A client that has thousands of watches is spared the frames.
    private static final int FEW_MESSAGES = 4;

    /// How often a client's patience is looked at, within [ConnectionTimeouts#readMillis].
    private static final int LOOKS = 4;

    /// How often it is looked at for one answer, also when its client reads on all the time: for ten times as long.
    private static final int LOOKS_IN_ALL = 10 * LOOKS;

    /// Of an answer, for which there is one more look: at 250 KB a second.
    private static final int BYTES_PER_LOOK = 3_750_000;

    /// Flow control sees a chunk only once it is written, so without this bound every response would produce one.
    private static final int MAX_PRODUCING = 2;

    /// A chunk above this size, which only a large key-value causes, needs a reservation.
    private static final int OVERSIZED_BYTES = 2 * PIECE_BYTES;

    private final GrpcHttp2ConnectionHandler connection;
    private final ConnectionTimeouts times;
    private final LongConsumer counter;
    private final Calls calls;
    private final ResponseBacklog responseBacklog;
    private final MemoryBudget chunkBudget;

    /// Null until the first streamed response.
    private MemoryBudget.@Nullable Account chunkAccount;

    /// The responses that wait until fewer chunks are being produced.
    private final SequencedSet<Flow> deferred = new LinkedHashSet<>();

    private int producing;
    /// The one that has had its turn last at the end.
    private final Map<Integer, Flow> flows = new LinkedHashMap<>();
    private final Map<Integer, EventStream> passages = new HashMap<>();
    /// From the first call on.
    private volatile @Nullable ChannelHandlerContext ctx;
    private volatile int beginning;
    /// Set before `ctx` is.
    private @Nullable ResponseBatcher responseBatcher;

    /// Of long answers, that are being made or wait for the client's windows or for the socket.
    private int pieces;

    /// Of many events, since the connection began.
    private long piecesLeft;

    private boolean listening;
    private boolean flushing;

    /// Who has the calls that are answered here.
    interface Calls {
        /// A message is about to be sent piece by piece: headers that are held back for it must leave.
        void beginAnswer(int stream);

        /// See [DirectConnection#reservation].
        @Nullable
        Reservation reservation(int stream);

        /// Tells its service that a call is over.
        void forget(ChannelHandlerContext ctx, int stream) throws Http2Exception;
    }

    Http2StreamWriter(GrpcHttp2ConnectionHandler connection, ListenerContext lines, Calls calls) {
        this.connection = connection;
        this.times = lines.times();
        this.counter = lines.served().answered();
        this.responseBacklog = new ResponseBacklog(lines.unsent());
        this.chunkBudget = lines.memory().chunks();
        this.calls = calls;
    }

    /// A call begins, until [#begun].
    void begin(ChannelHandlerContext here, int stream) {
        if (responseBatcher == null) {
            responseBatcher = ResponseBatcher.of(here.executor());
        }
        ctx = here;
        beginning = stream;
    }

    void begun() {
        beginning = 0;
    }

    /// A stream is closed, by whomever.
    void ended(int stream) {
        var flow = flows.remove(stream);
        if (flow != null) {
            flow.drop();
        }
    }

    @Override
    public int beginning() {
        var here = ctx;
        return here != null && here.executor().inEventLoop() ? beginning : 0;
    }

    private ChannelHandlerContext here() {
        var here = ctx;
        if (here == null) {
            throw new IllegalStateException("no call has started");
        }
        return here;
    }

    @Override
    public void together(Runnable answer) {
        if (here().executor().inEventLoop()) {
            answer.run();
        } else {
            add(answer);
        }
    }

    private void add(Runnable sending) {
        Objects.requireNonNull(responseBatcher).add(sending);
    }

    @Override
    public void send(int stream, int size, Source source) {
        var here = here();
        here.executor().execute(() -> {
            listen();
            counter.accept(size);
            calls.beginAnswer(stream);
            var flow = new Flow(here, stream, size, source, chunkAccount(here));
            flows.put(stream, flow);
            flow.begin();
        });
    }

    /// The headers are sent by now: there is nothing to pass before the client's first request, which is asked for
    /// behind them.
    @Override
    public void pass(int stream, Frames messages, Runnable gone) {
        var here = here();
        add(() -> {
            counter.accept(messages.contentBytes());
            var data = data(messages);
            Function<ByteBuf, ChannelFuture> way = data.readableBytes() < MANY_EVENT_BYTES
                    ? part -> write(here, stream, part)
                    : passages.computeIfAbsent(stream, _ -> new EventStream(here, stream))::write;
            int apart = messages.number() <= FEW_MESSAGES ? messages.number() - 1 : 0;
            for (int i = 0; i < apart; i++) {
                int length = data.getInt(data.readerIndex() + 1);
                var _ = way.apply(data.readRetainedSlice(Frames.PREFIX_BYTES + length));
            }
            way.apply(data).addListener(_ -> gone.run());
            flushSoon(here);
        });
    }

    /// What is written next on the stream has other frames, whenever they leave.
    private ChannelFuture write(ChannelHandlerContext here, int stream, ByteBuf data) {
        var written = connection.encoder().writeData(here, stream, data, 0, false, here.newPromise());
        if (!written.isDone()) { // or there is no such stream any more
            connection
                    .encoder()
                    .flowController()
                    .addFlowControlled(connection.connection().stream(stream), FrameBoundary.HERE);
        }
        return written;
    }

    private static ByteBuf data(Frames messages) {
        var last = Unpooled.wrappedBuffer(messages.bytes(), 0, messages.length());
        if (messages.before().isEmpty()) {
            return last;
        }
        var all = new ArrayList<ByteBuf>();
        for (var array : messages.before()) {
            all.add(Unpooled.wrappedBuffer(array));
        }
        all.add(last);
        // More than the number says would be copied into one, and Netty adds what comes behind.
        return Unpooled.wrappedBuffer(Integer.MAX_VALUE, all.toArray(ByteBuf[]::new));
    }

    /// Together with whatever else is passed on this connection until then.
    private void flushSoon(ChannelHandlerContext here) {
        if (!flushing) {
            flushing = true;
            here.executor().execute(() -> {
                flushing = false;
                connection.flush(here);
            });
        }
    }

    @Override
    public void after(Runnable what) {
        add(what);
    }

    @Override
    public @Nullable Reservation reservation(int stream) {
        return calls.reservation(stream);
    }

    @Override
    public void abort(int stream) {
        add(() -> abort(stream, Http2Error.INTERNAL_ERROR));
    }

    private void abort(int stream, Http2Error error) {
        var open = connection.connection().stream(stream);
        if (open != null) {
            reset(here(), stream, error);
            open.close(); // Netty would keep the queued data until the client has read the reset
        }
    }

    @Override
    public boolean isOverloaded() {
        return responseBacklog.isOverloaded();
    }

    @Override
    public void unsent(int change) {
        if (change == 0) {
            return;
        }
        responseBacklog.changed(change);
        var here = ctx;
        if (change < 0 && here != null) {
            if (here.executor().inEventLoop()) {
                responseBacklog.goOn();
            } else {
                here.executor().execute(responseBacklog::goOn);
            }
        }
    }

    @Override
    public void whenRoom(ScheduledCall call) {
        var here = here();
        if (here.executor().inEventLoop()) {
            responseBacklog.add(call);
        } else {
            here.executor().execute(() -> responseBacklog.add(call));
        }
    }

    /// A piece has left, or doesn't come: there may be room for another, of whichever answer. Where there is for
    /// one alone, they take turns.
    private void pieceGone(Flow of) {
        pieces--;
        if (pieces == 0) {
            if (flows.remove(of.id, of)) {
                flows.put(of.id, of);
            }
            for (var next = List.copyOf(flows.values()).iterator(); pieces == 0 && next.hasNext(); ) {
                next.next().goOn();
            }
        }
        of.goOn();
    }

    private MemoryBudget.Account chunkAccount(ChannelHandlerContext here) {
        if (chunkAccount == null) {
            var account = chunkBudget.open();
            here.channel().closeFuture().addListener(_ -> account.close());
            chunkAccount = account;
        }
        return chunkAccount;
    }

    /// Lets deferred responses produce their chunks.
    private void produced() {
        producing--;
        while (producing < MAX_PRODUCING && !deferred.isEmpty()) {
            deferred.removeFirst().goOn();
        }
    }

    /// From the first long answer on: it costs the other calls of the connection a little.
    private void listen() {
        if (!listening) {
            listening = true;
            connection.encoder().flowController().listener(stream -> {
                var flow = flows.get(stream.id());
                if (flow != null) {
                    flow.goOn();
                }
            });
        }
    }

    /// Ends a stream, whatever of it is under way.
    private void reset(ChannelHandlerContext here, int stream, Http2Error why) {
        try {
            calls.forget(here, stream);
        } catch (Http2Exception broken) {
            connection.onError(here, true, broken);
        }
        var _ = connection.resetStream(here, stream, why.code(), here.newPromise());
        connection.flush(here);
    }

    private Future<?> lookRegularly(ChannelHandlerContext here, Runnable look) {
        long every = Math.max(1, times.readMillis() / LOOKS);
        // Looks that a pause of the process has put off must not all come at once.
        return here.executor().scheduleWithFixedDelay(look, every, every, TimeUnit.MILLISECONDS);
    }

    /// The outgoing events of one stream. Bytes buffered for a client that does not read reduce the budget of the
    /// others.
    private final class EventStream {
        private final ChannelHandlerContext here;
        private final int stream;
        private int pieces;
        private int idleLooks;
        private long leftAtLook;
        private @Nullable Future<?> looking;

        EventStream(ChannelHandlerContext here, int stream) {
            this.here = here;
            this.stream = stream;
        }

        /// In pieces, which tell whether the client reads at all.
        ChannelFuture write(ByteBuf data) {
            if (looking == null) {
                looking = lookRegularly(here, this::look);
            }
            while (data.readableBytes() > PIECE_BYTES) {
                var _ = writePiece(data.readRetainedSlice(PIECE_BYTES));
            }
            return writePiece(data);
        }

        private ChannelFuture writePiece(ByteBuf piece) {
            pieces++;
            return Http2StreamWriter.this.write(here, stream, piece).addListener(_ -> gone());
        }

        private void gone() {
            idleLooks = 0;
            piecesLeft++;
            if (--pieces == 0) {
                end();
            }
        }

        private void end() {
            passages.remove(stream, this);
            if (looking != null) {
                looking.cancel(false);
            }
        }

        /// To the client it is an error after which a watch is taken up again where it was. When it isn't told,
        /// because nothing leaves at all, its connection ends: only then what waits for it is let go.
        private void look() {
            if (isHeldUpByOthers()) {
                idleLooks = 0;
            } else if (++idleLooks == LOOKS + 1) {
                reset(here, stream, Http2Error.INTERNAL_ERROR);
            } else if (idleLooks > 2 * LOOKS) {
                end();
                Connections.abort(here.channel());
            }
        }

        /// Whether the client has room for it, and reads what other streams send.
        private boolean isHeldUpByOthers() {
            boolean moves = piecesLeft != leftAtLook;
            leftAtLook = piecesLeft;
            var own = connection.connection().stream(stream);
            return moves && own != null && connection.encoder().flowController().windowSize(own) > 0;
        }
    }

    /// One answer.
    private final class Flow implements ChunkConsumer {
        private final ChannelHandlerContext here;
        private final int id;
        private final Source source;
        private final MemoryBudget.Account account;
        private @Nullable ByteBuf prefix;
        private long left;
        private boolean making;
        private boolean over;
        private int looksLeft;
        private int idleLooks;
        private @Nullable Future<?> looking;

        Flow(ChannelHandlerContext here, int id, int size, Source source, MemoryBudget.Account account) {
            this.account = account;
            this.here = here;
            this.id = id;
            this.source = source;
            this.left = size;
            this.looksLeft = LOOKS_IN_ALL + size / BYTES_PER_LOOK;
            this.prefix = Unpooled.buffer(Frames.PREFIX_BYTES).writeByte(0).writeInt(size);
        }

        void begin() {
            looking = lookRegularly(here, this::look);
            goOn();
        }

        /// Has the next piece made if there is room for one.
        void goOn() {
            if (over || making) {
                return;
            }
            var stream = connection.connection().stream(id);
            if (stream == null || stream.isResetSent()) {
                ended(id);
            } else if (!stream.isHeadersSent()) {
                here.executor().execute(this::goOn); // gRPC has them under way
            } else if (pieces == 0 || connection.encoder().flowController().isWritable(stream)) {
                // To Netty no stream is writable when the client leaves enough unread on others: one piece always is.
                if (producing == MAX_PRODUCING) {
                    deferred.add(this);
                    return;
                }
                producing++;
                making = true;
                pieces++;
                idleLooks = 0;
                source.next(room(stream), this);
            }
        }

        private int room(Http2Stream stream) {
            var flow = connection.encoder().flowController();
            int window = Math.min(
                    flow.windowSize(stream),
                    flow.windowSize(connection.connection().connectionStream()));
            return Math.clamp(window, LEAST_BYTES, PIECE_BYTES);
        }

        @Override
        public void piece(byte[] piece, int length, boolean last) {
            var reservation =
                    account.reserve(() -> here.executor().execute(() -> abort(id, Http2Error.ENHANCE_YOUR_CALM)));
            if (length > OVERSIZED_BYTES && !reservation.growTo(HeapSize.ofArray(piece.length))) {
                none();
                return;
            }
            here.executor().execute(() -> {
                try {
                    write(Unpooled.wrappedBuffer(piece, 0, length), last, reservation);
                } finally {
                    produced();
                }
            });
        }

        @Override
        public void none() {
            here.executor().execute(() -> {
                cutOff();
                pieceGone(this);
                produced();
            });
        }

        private void write(ByteBuf piece, boolean last, Reservation reservation) {
            if (over) {
                reservation.release();
                pieceGone(this);
                return;
            }
            making = false;
            left -= piece.readableBytes();
            if (left < 0 || last != (left == 0)) {
                reservation.release();
                cutOff();
                pieceGone(this);
                throw new IllegalStateException("the message length differs from the declared length");
            }
            var before = prefix;
            prefix = null;
            var data = before == null ? piece : Unpooled.wrappedBuffer(before, piece);
            if (last) {
                flows.remove(id);
                end();
            }
            Http2StreamWriter.this.write(here, id, data).addListener(_ -> {
                reservation.release();
                pieceGone(this);
            });
            connection.flush(here);
            if (last) {
                source.sent();
            } else {
                goOn();
            }
        }

        /// Cuts off a client that has read nothing for too long, or takes too long in all: what it holds, of the
        /// file or of the heap, others need.
        private void look() {
            if (looksLeft-- == 0 || (++idleLooks > LOOKS && !making)) {
                cutOff();
            }
            goOn();
        }

        private void cutOff() {
            if (over) {
                return;
            }
            reset(here, id, Http2Error.ENHANCE_YOUR_CALM);
            ended(id);
        }

        void drop() {
            if (!over) {
                end();
                source.dropped();
            }
        }

        private void end() {
            over = true;
            deferred.remove(this);
            if (looking != null) {
                looking.cancel(false);
            }
        }
    }
}

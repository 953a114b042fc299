package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.ReleaseErrors;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.rpc.watch.ReadingMeter.Pace;
import dev.cetera.version.Feature;
import dev.cetera.watch.EventFilter;
import dev.cetera.watch.KeyRange;
import dev.cetera.watch.Response;
import dev.cetera.watch.WatchHub;
import dev.cetera.watch.WatchSink;
import dev.cetera.watch.WatchSpec;
import dev.cetera.watch.WatchStream;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// One client's watch stream. Its events (messages, readiness, termination) arrive on an event loop and are only queued
/// as commands for the [WatchDispatcher]. All operations on the call run on the dispatcher's thread, so they keep the
/// hub's order.
///
/// Events flow after a half-close by the client, until the call is cancelled.
final class WatchCall extends ServerCall.Listener<InputStream> implements WatchSink, TurnQueue.Stream {
    private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
    private static final String TOO_MANY_WATCHERS =
            "rpc error: code = ResourceExhausted desc = etcdserver: too many watchers; cancel some, or raise -Xmx";

    /// Whether a call ends when the cluster loses its leader.
    enum LeaderRequirement {
        REQUIRED,
        NOT_REQUIRED
    }

    /// How a client resumes its watches if the stream ends.
    enum Resumption {
        /// It is not known to.
        NONE,
        /// etcd's Go client may repeat a revision, and gives up if it cannot log in or its token has expired.
        GO_CLIENT,
        /// It has asked to be redirected.
        EXACT;

        static Resumption of(Metadata headers) {
            if (Redirection.isGoClient(headers)) {
                return GO_CLIENT;
            }
            return Redirection.isRetried(headers) ? EXACT : NONE;
        }
    }

    private final ServerCall<InputStream, WatchMessage> call;
    private final RpcLimits limits;
    private final WatchDispatcher dispatcher;
    private final LeaderRequirement leaderRequirement;
    private final Resumption resumption;
    private final WatchSender sender;
    private final RequestInterceptor interceptor;

    // State confined to the dispatcher thread
    /// The caller of the latest watch. All watches of a call use the same token or certificate.
    private Caller caller = new Caller.Anonymous();

    private Client client;

    private @Nullable WatchStream stream;
    /// Whether a large revision is being sent.
    private boolean transferring;

    private final ReadingMeter meter = new ReadingMeter();

    /// The size of the large response that waits for a turn, or 0. History is not read again before it can be sent.
    private long awaitedBytes;

    /// Whether that response starts with a small revision.
    private boolean isDivisible;

    private boolean flushScheduled;
    private boolean hasHadWatch;
    private boolean halfClosed;

    /// Whether a request has arrived and has not had its response. Set on the event loop.
    private volatile boolean hasRequest;

    /// Also read by the thread that resolves a token.
    private volatile boolean ended;

    WatchCall(
            ServerCall<InputStream, WatchMessage> call,
            RpcLimits limits,
            WatchDispatcher dispatcher,
            LeaderRequirement leaderRequirement,
            Resumption resumption,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.client = Client.of(caller, ClientConnection.of(call.getAttributes()));
        this.call = call;
        this.limits = limits;
        this.dispatcher = dispatcher;
        this.leaderRequirement = leaderRequirement;
        this.resumption = resumption;
        this.sender = WatchSender.of(
                call, limits.maxUnreadBytes(), this::onReady, dispatcher.inFlightBytesCounter(), dispatcher.memory());
    }

    /// Sends the headers and opens the call. Runs on the event loop, before any other thread has the call.
    void begin() {
        call.sendHeaders(new Metadata());
        dispatcher.open(this);
    }

    // Event loop methods

    @Override
    public void onMessage(InputStream message) {
        hasRequest = true;
        WatchRequest request;
        try {
            request = RequestParser.parse(message, WatchRequest.parser(), limits.maxMessageBytes());
        } catch (StatusException e) {
            dispatcher.execute(hub -> end(hub, e.getStatus()));
            return;
        }
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest());
            case CANCEL_REQUEST -> {
                long id = request.getCancelRequest().getWatchId();
                submit((hub, openStream) -> hub.cancel(openStream, id));
            }
            case PROGRESS_REQUEST -> submit(WatchHub::requestProgress);
            case REQUESTUNION_NOT_SET -> submit(WatchHub::skipRequest);
        }
    }

    /// Authenticates and creates a watch; all watches start here. The token is checked for each watch, because it
    /// may have expired since the previous one.
    private void create(WatchCreateRequest request) {
        if (request.getStartRevision() < 0
                && Feature.NEGATIVE_WATCH_REVISION_REJECTED.in(
                        dispatcher.context().release())) {
            submit((hub, openStream) -> hub.rejectCreate(openStream, Refusal.COMPACTED.text()));
            return;
        }
        var callCredential = CallerContext.credential(call);
        var token = callCredential.token();
        var name = callCredential.name();
        if (token == null) {
            create(request, name == null ? new Caller.Anonymous() : new Caller.User(name));
            return;
        }
        dispatcher.context().identify(token, new Callback<>() {
            @Override
            public void onSuccess(Caller authenticatedCaller) {
                create(request, authenticatedCaller);
            }

            @Override
            public void onError(Refusal error) {
                if (error == Refusal.TIMED_OUT && !ended) {
                    create(request); // as in etcd, it waits until this member can check the token
                    return;
                }
                clientRequest(request, new Caller.Unknown()).complete(error.status(), null);
                submit((hub, openStream) -> hub.rejectCreate(openStream, cancelReason(error)));
            }
        });
    }

    /// Authorizes and creates a watch. The range is checked exactly as sent, because its end distinguishes a single
    /// key from an open-ended range.
    private void create(WatchCreateRequest request, Caller authenticatedCaller) {
        var spec = spec(request);
        var clientRequest = clientRequest(request, authenticatedCaller);
        submit((hub, openStream) -> {
            var error = checkPermission(authenticatedCaller, spec.range());
            clientRequest.complete(error == null ? Status.OK : error.status(), null);
            if (error != null) {
                hub.rejectCreate(openStream, cancelReason(error));
            } else if (spec.range().isEmpty()
                    && Feature.EMPTY_WATCH_RANGE_REASON.in(dispatcher.context().release())) {
                hub.rejectCreate(openStream, EMPTY_RANGE);
            } else if (!dispatcher.memory().admits(openStream, spec)) {
                hub.rejectCreate(openStream, TOO_MANY_WATCHERS);
            } else {
                caller = authenticatedCaller;
                client = clientRequest.client();
                hasHadWatch = true;
                hub.create(openStream, spec);
            }
        });
    }

    private ClientRequest clientRequest(WatchCreateRequest request, Caller authenticatedCaller) {
        return new ClientRequest(interceptor, call, new Metadata(), authenticatedCaller, request);
    }

    private String cancelReason(Refusal error) {
        return ReleaseErrors.watchCancelReason(error, dispatcher.context().release());
    }

    private @Nullable Refusal checkPermission(Caller user, KeyRange range) {
        return dispatcher.context().checkWatchPermission(user, range.key(), range.rangeEnd());
    }

    @Override
    public void onReady() {
        submit((hub, openStream) -> {
            sender.flush();
            updatePace();
            hub.onWritable(openStream);
        });
    }

    @Override
    public void onHalfClose() {
        dispatcher.execute(_ -> {
            halfClosed = true;
            flush();
        });
    }

    @Override
    public void onCancel() {
        dispatcher.execute(hub -> close(hub));
    }

    @Override
    public void onComplete() {
        dispatcher.execute(hub -> close(hub));
    }

    private static WatchSpec spec(WatchCreateRequest request) {
        boolean puts = true;
        boolean deletes = true;
        for (var filter : request.getFiltersList()) {
            switch (filter) {
                case NOPUT -> puts = false;
                case NODELETE -> deletes = false;
                case UNRECOGNIZED -> {} // as in etcd, an unknown filter is ignored
            }
        }
        return new WatchSpec(
                KeyRange.of(
                        request.getKey().toByteArray(), request.getRangeEnd().toByteArray()),
                new EventFilter(puts, deletes, request.getPrevKv()),
                request.getStartRevision(),
                request.getWatchId(),
                request.getProgressNotify(),
                request.getFragment());
    }

    private void submit(WatchDispatcher.StreamCommand command) {
        dispatcher.execute(hub -> {
            if (stream != null) {
                command.run(hub, stream);
            }
        });
    }

    // Dispatcher thread methods

    /// Registers the call with the hub.
    void open(WatchHub hub, long nowNanos) {
        stream = hub.open(this, nowNanos);
    }

    /// Cancels the watches that the caller may no longer read after a permission change. The auth revision of its
    /// token is ignored for existing watches.
    void reauthorize(WatchHub hub) {
        var user = caller.atCurrentRevision();
        if (stream != null) {
            hub.revoke(stream, range -> checkPermission(user, range) == null, cancelReason(Refusal.PERMISSION_DENIED));
        }
    }

    boolean requiresLeader() {
        return leaderRequirement == LeaderRequirement.REQUIRED;
    }

    /// Returns whether the client can open the next call, even here, and will see the same events.
    boolean canRedirect(WatchHub hub) throws IOException {
        return stream != null
                && switch (resumption) {
                    case NONE -> false;
                    case EXACT -> hub.isResumable(stream);
                    case GO_CLIENT -> canGoClientReopen() && hub.isResumable(stream) && !hub.mayRepeatEvent(stream);
                };
    }

    /// A token may have expired at other members, unless it is too new for this one. Both a login and an etcd
    /// member refuse at once what requires a leader, whereas an open stream outlasts a short election.
    private boolean canGoClientReopen() {
        boolean haveFailover = dispatcher.context().availability().peers().haveFailover();
        return CallerContext.credential(call).token() == null
                ? haveFailover || !requiresLeader()
                : haveFailover && !requiresLeader() && !hasHadWatch;
    }

    /// Ends the call from the server side.
    void end(WatchHub hub, Status status) {
        if (!ended) {
            close(hub);
            sender.close(status);
        }
    }

    private void close(WatchHub hub) {
        ended = true;
        if (stream != null) {
            hub.close(stream);
            stream = null;
        }
        sender.discardQueued();
        dispatcher.unregister(this);
    }

    @Override
    public boolean isReady() {
        return isWritable() && (awaitedBytes == 0 ? dispatcher.throttle().admits(this, 0) : hasMemoryForPrefix());
    }

    @Override
    public boolean isWritable() {
        return !ended && sender.isReady();
    }

    @Override
    public boolean hasMemoryFor(long eventBytes, long firstRevisionBytes) {
        boolean isAdmitted = dispatcher.throttle().admits(this, eventBytes);
        if (!isAdmitted && WatchThrottle.isLarge(eventBytes)) {
            awaitedBytes = eventBytes;
            isDivisible = !WatchThrottle.isLarge(firstRevisionBytes);
            if (isDivisible) {
                dispatcher.throttle().awaitPrefix(this);
            }
        }
        return isAdmitted;
    }

    private boolean hasMemoryForPrefix() {
        return isDivisible && dispatcher.throttle().admitsPrefix(this);
    }

    @Override
    public long maxPrefixBytes() {
        return awaitedBytes > 0 && isReady() ? UnsentBudget.SMALL_BYTES : 0;
    }

    @Override
    public long awaitedBytes() {
        return awaitedBytes;
    }

    @Override
    public boolean isBehind() {
        return stream != null && stream.isBehind();
    }

    @Override
    public void onTurn() {
        awaitedBytes = 0;
        dispatcher.throttle().stopAwaitingPrefix(this);
        onReady();
    }

    @Override
    public Pace pace() {
        updatePace();
        return meter.pace();
    }

    void updatePace() {
        long readPosition = readPosition();
        meter.update(readPosition, dispatcher.nanos());
        if (stream != null && stream.watcherBytes() > 0 && !stream.isBehind() && readPosition == sender.sentBytes()) {
            meter.onCaughtUp();
        }
    }

    private long readPosition() {
        return sender.sentBytes() - sender.unreadBytes();
    }

    void evictIfStalled() {
        if (sender.isStalled()) {
            dispatcher.memory().evicted();
            abort();
        }
    }

    @Override
    public void send(Response response) {
        send(WatchMessage.of(dispatcher.header(response.revision()), response), !response.fragment());
    }

    @Override
    public void sendPart(Response part, long offset, long eventBytes) {
        var message = WatchMessage.part(dispatcher.header(part.revision()), part, offset, eventBytes);
        send(message, message.isLast());
    }

    @Override
    public long maxEventBytes() {
        return sender.maxEventBytes();
    }

    @Override
    public void onRevisionTooLarge(long revision) {
        dispatcher.memory().revisionTooLarge(revision, maxEventBytes());
    }

    @Override
    public void abort() {
        close(dispatcher.hub());
        sender.abort();
    }

    private void send(WatchMessage message, boolean endsResponse) {
        if (transferring == endsResponse) {
            transferring = !endsResponse;
            sender.setTransferring(transferring);
        }
        var response = message.response();
        boolean isLarge = WatchThrottle.isLarge(response.events().size());
        boolean isPrefix = awaitedBytes > 0 && !response.events().isEmpty();
        if (awaitedBytes > 0) {
            awaitedBytes = 0;
            dispatcher.throttle().remove(this);
            onReady(); // the response that waited may be of another watcher
        }
        if (isPrefix) {
            sender.sendCounted(message);
        } else {
            sender.send(message);
        }
        if (isLarge) {
            dispatcher.throttle().onLargeResponseSent(this);
        }
        if (isLarge || isPrefix) {
            meter.onSent(readPosition(), sender.sentBytes(), dispatcher.nanos());
        }
        if (!response.events().isEmpty()) {
            interceptor.eventsSent(client, response.events());
        }
        if (response.created()) {
            sender.flush(); // some clients do not expect later events in the same frame
        } else if (!flushScheduled) {
            flushScheduled = true;
            dispatcher.flushLater(this);
        }
    }

    void flush() {
        flushScheduled = false;
        sender.flush();
        if (halfClosed && !hasRequest && stream != null && stream.watcherBytes() == 0) {
            dispatcher.onAbandoned(this);
        }
    }

    @Override
    public void requestNext() {
        hasRequest = false;
        call.request(1);
        if (halfClosed) {
            dispatcher.flushLater(this);
        }
    }
}

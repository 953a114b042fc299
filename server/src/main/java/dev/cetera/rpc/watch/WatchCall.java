package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.ReleaseErrors;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.interceptor.CallerContext;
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
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// One client's watch stream. Its events (messages, readiness, termination) arrive on an event loop and are only queued
/// as commands for the [WatchDispatcher]. All operations on the call run on the dispatcher's thread, so they keep the
/// hub's order.
///
/// A half-close by the client is ignored: events flow until the call is cancelled.
final class WatchCall extends ServerCall.Listener<InputStream> implements WatchSink {
    private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
    private static final String TOO_MANY =
            "rpc error: code = ResourceExhausted desc = etcdserver: too many watchers; cancel some, or raise -Xmx";

    /// Whether a call ends when the cluster loses its leader.
    enum Leader {
        NEEDED,
        NOT_NEEDED
    }

    private final ServerCall<InputStream, WatchMessage> call;
    private final RpcLimits limits;
    private final WatchDispatcher dispatcher;
    private final Leader leader;
    private final WatchSender sender;
    private final RequestInterceptor interceptor;

    // State confined to the dispatcher thread
    /// The caller of the latest watch. All watches of a call use the same token or certificate.
    private Caller caller = new Caller.Anonymous();

    private Client client;

    private @Nullable WatchStream stream;
    /// Null unless a large revision is being sent.
    private @Nullable TransferTimeout transferTimeout;

    private boolean flushing;
    private boolean ended;

    WatchCall(
            ServerCall<InputStream, WatchMessage> call,
            RpcLimits limits,
            WatchDispatcher dispatcher,
            Leader leader,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.client = Client.of(caller, ClientConnection.of(call.getAttributes()));
        this.call = call;
        this.limits = limits;
        this.dispatcher = dispatcher;
        this.leader = leader;
        this.sender =
                WatchSender.of(call, limits.unreadBytes(), this::onReady, dispatcher.onTheWay(), dispatcher.memory());
    }

    /// Sends the headers and opens the call. Runs on the event loop, before any other thread has the call.
    void begin() {
        call.sendHeaders(new Metadata());
        dispatcher.open(this);
    }

    // Event loop methods

    @Override
    public void onMessage(InputStream message) {
        WatchRequest request;
        try {
            request = RequestParser.parse(message, WatchRequest.parser(), limits.maxMessageBytes());
        } catch (StatusException unreadable) {
            dispatcher.execute(hub -> end(hub, unreadable.getStatus()));
            return;
        }
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest());
            case CANCEL_REQUEST -> {
                long id = request.getCancelRequest().getWatchId();
                command((hub, open) -> hub.cancel(open, id));
            }
            case PROGRESS_REQUEST -> command(WatchHub::progress);
            case REQUESTUNION_NOT_SET -> command(WatchHub::ignore);
        }
    }

    /// Authenticates and creates a watch; all watches start here. The token is checked for each watch, because it
    /// may have expired since the previous one.
    private void create(WatchCreateRequest request) {
        if (request.getStartRevision() < 0
                && Feature.NEGATIVE_WATCH_REVISION_REJECTED.in(
                        dispatcher.member().release())) {
            command((hub, open) -> hub.refuse(open, Refusal.COMPACTED.text()));
            return;
        }
        var callCredential = CallerContext.proof(call);
        var token = callCredential.token();
        var name = callCredential.name();
        if (token == null) {
            create(request, name == null ? new Caller.Anonymous() : new Caller.User(name));
            return;
        }
        dispatcher.member().identify(token, new Callback<>() {
            @Override
            public void done(Caller authenticated) {
                create(request, authenticated);
            }

            @Override
            public void refused(Refusal why) {
                clientRequest(request, new Caller.Unknown()).complete(why.status(), null);
                command((hub, open) -> hub.refuse(open, reason(why)));
            }
        });
    }

    /// Authorizes and creates a watch. The range is checked exactly as sent, because its end distinguishes a single
    /// key from an open-ended range.
    private void create(WatchCreateRequest request, Caller authenticated) {
        var spec = spec(request);
        var clientRequest = clientRequest(request, authenticated);
        command((hub, open) -> {
            var why = checkPermission(authenticated, spec.range());
            clientRequest.complete(why == null ? Status.OK : why.status(), null);
            if (why != null) {
                hub.refuse(open, reason(why));
            } else if (spec.range().isEmpty()
                    && Feature.EMPTY_WATCH_RANGE_REASON.in(dispatcher.member().release())) {
                hub.refuse(open, EMPTY_RANGE);
            } else if (!dispatcher.memory().admits(open, spec)) {
                hub.refuse(open, TOO_MANY);
            } else {
                caller = authenticated;
                client = clientRequest.client();
                hub.create(open, spec);
            }
        });
    }

    private ClientRequest clientRequest(WatchCreateRequest request, Caller authenticated) {
        return new ClientRequest(interceptor, call, new Metadata(), authenticated, request);
    }

    private String reason(Refusal why) {
        return ReleaseErrors.watchCancelReason(why, dispatcher.member().release());
    }

    private @Nullable Refusal checkPermission(Caller user, KeyRange range) {
        return dispatcher.member().refusesWatch(user, range.key(), range.rangeEnd());
    }

    @Override
    public void onReady() {
        command((hub, open) -> {
            sender.flush();
            hub.ready(open);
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

    private void command(WatchDispatcher.StreamCommand command) {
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
        var user = caller.ofNow();
        if (stream != null) {
            hub.revoke(stream, range -> checkPermission(user, range) == null, reason(Refusal.PERMISSION_DENIED));
        }
    }

    boolean needsLeader() {
        return leader == Leader.NEEDED;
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
        sender.drop();
        dispatcher.forget(this);
    }

    @Override
    public boolean ready() {
        if (ended || !sender.isReady()) {
            return false;
        }
        if (dispatcher.memory().isFull()) {
            dispatcher.throttle(this);
            return false;
        }
        return true;
    }

    /// See [WatchSender#evictIfStalled].
    void evictIfStalled() {
        sender.evictIfStalled();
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
    public void tooLarge(long revision) {
        dispatcher.memory().revisionTooLarge(revision, maxEventBytes());
    }

    /// Ends the call if its client delays a large revision for too long.
    void checkTransfer(WatchHub hub, long nowNanos) {
        if (transferTimeout != null && transferTimeout.isExpired(sender.isReady(), nowNanos)) {
            close(hub);
            sender.abort();
        }
    }

    private void timeTransfer(WatchMessage message, boolean endsResponse) {
        if (endsResponse) {
            transferTimeout = null;
            dispatcher.endTransfer(this);
        } else if (transferTimeout != null) {
            transferTimeout.sent(message.size());
        } else if (limits.readMillis() != RpcLimits.FOR_EVER) {
            transferTimeout = new TransferTimeout(limits.readMillis(), dispatcher.beginTransfer(this));
        }
    }

    private void send(WatchMessage message, boolean endsResponse) {
        if (!endsResponse || transferTimeout != null) {
            timeTransfer(message, endsResponse);
        }
        sender.send(message);
        var response = message.response();
        if (!response.events().isEmpty()) {
            interceptor.eventsSent(client, response.events());
        }
        if (response.created()) {
            sender.flush(); // some clients do not expect later events in the same frame
        } else if (!flushing) {
            flushing = true;
            dispatcher.flushLater(this);
        }
    }

    void flush() {
        flushing = false;
        sender.flush();
    }

    @Override
    public void nextRequest() {
        call.request(1);
    }
}

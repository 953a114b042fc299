package dev.cetera.discovery;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The service behind `--discovery-endpoints`: the keys below `/_etcd/registry/TOKEN` of any v3 cluster. Confined to
/// one thread.
final class V3Registry implements Registry {
    private final V3Connection connection;
    private final String prefix;

    /// The range of the registrations. It ends at `members0`, because `0` is the byte after `/`.
    private final ByteString membersStart;

    private final ByteString membersEnd;

    V3Registry(Settings settings) throws IOException {
        prefix = ("/_etcd/registry/" + settings.get(MemberSetting.DISCOVERY_TOKEN) + "/").replaceAll("/+", "/");
        membersStart = key("members/");
        membersEnd = key("members0");
        connection = new V3Connection(settings);
    }

    private ByteString key(String name) {
        return ByteString.copyFromUtf8(prefix + name);
    }

    @Override
    public String address() {
        return String.join(",", connection.endpoints());
    }

    @Override
    public boolean allowsRepeatedRegistration() {
        return true;
    }

    @Override
    public String size() throws IOException, InterruptedException {
        var response = range(RangeRequest.newBuilder().setKey(key("_config/size")));
        if (response.getKvsCount() == 0) {
            throw new IOException("discovery: size key not found");
        }
        return response.getKvs(0).getValue().toStringUtf8();
    }

    @Override
    public Listing list() throws IOException, InterruptedException {
        var response = range(RangeRequest.newBuilder()
                .setKey(membersStart)
                .setRangeEnd(membersEnd)
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND));
        var registrations = response.getKvsList().stream()
                .map(kv -> new Registration(
                        kv.getKey().substring(membersStart.size()).toStringUtf8(),
                        kv.getValue().toStringUtf8().strip()))
                .filter(registration -> registration.urls().contains("="))
                .toList();
        return new Listing(registrations, response.getHeader().getRevision());
    }

    private RangeResponse range(RangeRequest.Builder request) throws IOException, InterruptedException {
        return connection.call((channel, deadline) ->
                KVGrpc.newBlockingStub(channel).withDeadline(deadline).range(request.build()));
    }

    @Override
    public void register(Registration registration) throws IOException, InterruptedException {
        var request = PutRequest.newBuilder()
                .setKey(key("members/" + registration.id()))
                .setValue(ByteString.copyFromUtf8(registration.urls()))
                .build();
        var _ = connection.call((channel, deadline) ->
                KVGrpc.newBlockingStub(channel).withDeadline(deadline).put(request));
    }

    @Override
    public void awaitChange(long revision) throws IOException, InterruptedException {
        var create = WatchCreateRequest.newBuilder()
                .setKey(membersStart)
                .setRangeEnd(membersEnd)
                .setStartRevision(revision + 1);
        var request = WatchRequest.newBuilder().setCreateRequest(create).build();
        var _ = connection.call((channel, _) -> watch(channel, request));
    }

    /// Returns true at the first event or if the start revision is compacted, and false after the watch timeout.
    private static boolean watch(Channel channel, WatchRequest request) throws InterruptedException {
        // A member without a leader would see no change, so it has to end the stream.
        var headers = new Metadata();
        headers.put(MetadataKeys.HAS_LEADER, "true");
        var stream = WatchGrpc.newBlockingV2Stub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .watch();
        var deadline = Deadline.after(WATCH_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        try {
            var _ = stream.write(request, WATCH_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
            while (true) {
                var response = stream.read(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
                if (response == null) {
                    throw Status.UNAVAILABLE.withDescription("the watch ended").asRuntimeException();
                }
                if (response.getEventsCount() > 0 || response.getCompactRevision() > 0) {
                    return true;
                }
                if (response.getCanceled()) {
                    // The reason is the text of a Go error: "rpc error: code = ... desc = TEXT".
                    var reason = response.getCancelReason().replaceFirst("^rpc error: code = \\w+ desc = ", "");
                    throw Status.FAILED_PRECONDITION.withDescription(reason).asRuntimeException();
                }
            }
        } catch (TimeoutException _) {
            return false;
        } catch (StatusException e) {
            throw e.getStatus().asRuntimeException();
        } finally {
            stream.cancel("discovery no longer waits", null);
        }
    }

    @Override
    public void close() {
        connection.close();
    }
}

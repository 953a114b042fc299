package dev.cetera.ctl.session;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.client.Header;
import dev.cetera.client.KeyValue;
import dev.cetera.client.WatchBatch;

/// Converts the client library's types back to protobuf messages.
public final class ProtoMessages {
    private ProtoMessages() {}

    public static ResponseHeader header(Header header) {
        return ResponseHeader.newBuilder()
                .setClusterId(header.clusterId())
                .setMemberId(header.memberId())
                .setRevision(header.revision())
                .setRaftTerm(header.raftTerm())
                .build();
    }

    public static dev.cetera.api.mvccpb.KeyValue keyValue(KeyValue keyValue) {
        return dev.cetera.api.mvccpb.KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(keyValue.key().buffer()))
                .setValue(ByteString.copyFrom(keyValue.value().buffer()))
                .setCreateRevision(keyValue.createRevision())
                .setModRevision(keyValue.modRevision())
                .setVersion(keyValue.version())
                .setLease(keyValue.lease())
                .build();
    }

    public static WatchResponse watch(WatchBatch batch) {
        var response = WatchResponse.newBuilder().setHeader(header(batch.header()));
        for (var event : batch.events()) {
            var message = Event.newBuilder()
                    .setType(event.isPut() ? Event.EventType.PUT : Event.EventType.DELETE)
                    .setKv(keyValue(event.kv()));
            event.previous().ifPresent(previous -> message.setPrevKv(keyValue(previous)));
            response.addEvents(message);
        }
        return response.build();
    }
}

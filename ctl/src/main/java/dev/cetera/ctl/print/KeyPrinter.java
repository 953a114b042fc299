package dev.cetera.ctl.print;

import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;

/// Formats responses about keys.
public final class KeyPrinter {
    private KeyPrinter() {}

    public static Printable range(RangeResponse response) {
        return Printable.of(response, out -> response.getKvsList().forEach(out::keyValue))
                .withFields(out -> fields(out, response));
    }

    private static void fields(Output out, RangeResponse response) {
        Printable.header(out, response.getHeader());
        response.getKvsList().forEach(keyValue -> fields(out, "", keyValue));
        out.field("More", response.getMore());
        out.field("Count", response.getCount());
    }

    public static Printable put(PutResponse response) {
        return Printable.of(response, out -> printSimple(out, response)).withFields(out -> fields(out, response));
    }

    private static void printSimple(Output out, PutResponse response) {
        out.line("OK");
        if (response.hasPrevKv()) {
            out.keyValue(response.getPrevKv());
        }
    }

    private static void fields(Output out, PutResponse response) {
        Printable.header(out, response.getHeader());
        if (response.hasPrevKv()) {
            fields(out, "Prev", response.getPrevKv());
        }
    }

    public static Printable delete(DeleteRangeResponse response) {
        return Printable.of(response, out -> printSimple(out, response)).withFields(out -> fields(out, response));
    }

    private static void printSimple(Output out, DeleteRangeResponse response) {
        out.line(String.valueOf(response.getDeleted()));
        response.getPrevKvsList().forEach(out::keyValue);
    }

    private static void fields(Output out, DeleteRangeResponse response) {
        Printable.header(out, response.getHeader());
        out.field("Deleted", response.getDeleted());
        response.getPrevKvsList().forEach(keyValue -> fields(out, "Prev", keyValue));
    }

    public static Printable txn(TxnResponse response, Version release) {
        return Printable.of(response, out -> printSimple(out, response))
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    out.field("Succeeded", response.getSucceeded());
                    response.getResponsesList().forEach(op -> fields(out, op));
                })
                .withJson(() -> (Feature.CTL_PROTO_NAMES_IN_TXN.in(release)
                                ? JsonPrinter.withProtoOneofNames()
                                : new JsonPrinter())
                        .message(response)
                        .toString());
    }

    private static void printSimple(Output out, TxnResponse response) {
        out.line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
        for (var op : response.getResponsesList()) {
            out.line("");
            switch (op.getResponseCase()) {
                case RESPONSE_RANGE -> op.getResponseRange().getKvsList().forEach(out::keyValue);
                case RESPONSE_PUT -> printSimple(out, op.getResponsePut());
                case RESPONSE_DELETE_RANGE -> printSimple(out, op.getResponseDeleteRange());
                case RESPONSE_TXN -> printSimple(out, op.getResponseTxn());
                case RESPONSE_NOT_SET -> out.line("unexpected response");
            }
        }
    }

    private static void fields(Output out, ResponseOp op) {
        switch (op.getResponseCase()) {
            case RESPONSE_RANGE -> fields(out, op.getResponseRange());
            case RESPONSE_PUT -> fields(out, op.getResponsePut());
            case RESPONSE_DELETE_RANGE -> fields(out, op.getResponseDeleteRange());
            case RESPONSE_TXN, RESPONSE_NOT_SET -> out.field("Unknown", GoStrconv.quote(""));
        }
    }

    public static Printable watch(WatchResponse response) {
        // Omit the protocol-level fields, such as the watch ID.
        var visible = WatchResponse.newBuilder()
                .setHeader(response.getHeader())
                .addAllEvents(response.getEventsList())
                .setCompactRevision(response.getCompactRevision())
                .setCanceled(response.getCanceled())
                .setCreated(response.getCreated())
                .build();
        return Printable.of(visible, out -> visible.getEventsList().forEach(event -> printSimple(out, event)))
                .withFields(out -> {
                    Printable.header(out, visible.getHeader());
                    visible.getEventsList().forEach(event -> fields(out, event));
                })
                .withJson(() -> json(visible));
    }

    private static void printSimple(Output out, Event event) {
        out.line(event.getType().name());
        if (event.hasPrevKv()) {
            out.keyValue(event.getPrevKv());
        }
        out.keyValue(event.getKv());
    }

    private static void fields(Output out, Event event) {
        out.field("Type", event.getType().name());
        if (event.hasPrevKv()) {
            fields(out, "Prev", event.getPrevKv());
        }
        fields(out, "", event.getKv());
    }

    private static String json(WatchResponse response) {
        List<String> events = new ArrayList<>();
        response.getEventsList().forEach(event -> events.add(JsonPrinter.of(event)));
        // In etcdctl, a compaction response comes from the server and has an empty event list. Other responses without
        // events are created by the client and have a null list.
        var noEvents = response.getCompactRevision() != 0 ? "[]" : "null";
        return new JsonPrinter()
                .open()
                .name("Header")
                .message(response.getHeader())
                .name("Events")
                .raw(events.isEmpty() ? noEvents : "[" + String.join(",", events) + "]")
                .name("CompactRevision")
                .raw(response.getCompactRevision())
                .name("Canceled")
                .raw(response.getCanceled())
                .name("Created")
                .raw(response.getCreated())
                .close()
                .toString();
    }

    private static void fields(Output out, String prefix, KeyValue keyValue) {
        out.quotedField(prefix + "Key", keyValue.getKey());
        out.field(prefix + "CreateRevision", keyValue.getCreateRevision());
        out.field(prefix + "ModRevision", keyValue.getModRevision());
        out.field(prefix + "Version", keyValue.getVersion());
        out.quotedField(prefix + "Value", keyValue.getValue());
        out.leaseField(prefix + "Lease", keyValue.getLease());
    }
}

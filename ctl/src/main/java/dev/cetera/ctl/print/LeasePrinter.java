package dev.cetera.ctl.print;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.golang.GoStrconv;
import java.util.List;
import java.util.stream.Collectors;

/// Formats responses about leases. As in etcdctl, the JSON format inlines the header's fields, and the protobuf format
/// contains only the header.
public final class LeasePrinter {
    private LeasePrinter() {}

    public static Printable grant(LeaseGrantResponse response) {
        return Printable.of(
                        response,
                        out -> out.line("lease " + HexIds.lease(response.getID()) + " granted with TTL("
                                + response.getTTL() + "s)"))
                .withFields(out -> fields(out, response.getHeader(), response.getID(), response.getTTL()))
                .withJson(() -> jsonWithHeader(response.getHeader())
                        .name("ID")
                        .raw(response.getID())
                        .name("TTL")
                        .raw(response.getTTL())
                        .name("Error")
                        .text(response.getError())
                        .close()
                        .toString())
                .withProtobuf(response.getHeader());
    }

    public static Printable revoke(long id, LeaseRevokeResponse response) {
        return Printable.ofHeader(response, response.getHeader(), "lease " + HexIds.lease(id) + " revoked");
    }

    public static Printable keepAlive(LeaseKeepAliveResponse response) {
        return Printable.of(
                        response,
                        out -> out.line("lease " + HexIds.lease(response.getID()) + " keepalived with TTL("
                                + response.getTTL() + ")"))
                .withFields(out -> fields(out, response.getHeader(), response.getID(), response.getTTL()))
                .withJson(() -> jsonWithHeader(response.getHeader())
                        .name("ID")
                        .raw(response.getID())
                        .name("TTL")
                        .raw(response.getTTL())
                        .close()
                        .toString())
                .withProtobuf(response.getHeader());
    }

    /// Whether a lease's attached keys are printed.
    public enum Keys {
        HIDDEN,
        SHOWN
    }

    public static Printable timeToLive(LeaseTimeToLiveResponse response, Keys keys) {
        return Printable.of(response, out -> out.line(describe(response, keys)))
                .withFields(out -> {
                    fields(out, response.getHeader(), response.getID(), response.getTTL());
                    out.field("GrantedTTL", response.getGrantedTTL());
                    response.getKeysList().forEach(key -> out.field("Key", GoStrconv.quote(key)));
                })
                .withJson(() -> jsonWithHeader(response.getHeader())
                        .name("id")
                        .raw(response.getID())
                        .name("ttl")
                        .raw(response.getTTL())
                        .name("granted-ttl")
                        .raw(response.getGrantedTTL())
                        .name("keys")
                        .raw(base64(response.getKeysList()))
                        .close()
                        .toString())
                .withProtobuf(response.getHeader());
    }

    private static String describe(LeaseTimeToLiveResponse response, Keys keys) {
        var lease = "lease " + HexIds.lease(response.getID());
        if (response.getGrantedTTL() == 0 && response.getTTL() == -1) {
            return lease + " already expired";
        }
        var text =
                lease + " granted with TTL(" + response.getGrantedTTL() + "s), remaining(" + response.getTTL() + "s)";
        if (keys == Keys.SHOWN) {
            text += response.getKeysList().stream()
                    .map(ByteString::toStringUtf8)
                    .collect(Collectors.joining(" ", ", attached keys([", "])"));
        }
        return text;
    }

    private static String base64(List<ByteString> keys) {
        return keys.isEmpty()
                ? "null"
                : keys.stream()
                        .map(key -> new JsonPrinter().base64(key).toString())
                        .collect(Collectors.joining(",", "[", "]"));
    }

    public static Printable list(LeaseLeasesResponse response) {
        return Printable.of(response, out -> {
                    out.line("found " + response.getLeasesCount() + " leases");
                    response.getLeasesList().forEach(lease -> out.line(HexIds.lease(lease.getID())));
                })
                .withFields(out -> {
                    Printable.header(out, response.getHeader());
                    response.getLeasesList().forEach(lease -> out.leaseField("ID", lease.getID()));
                })
                .withJson(() -> jsonWithHeader(response.getHeader())
                        .name("leases")
                        .raw(response.getLeasesList().stream()
                                .map(lease -> "{\"id\":" + lease.getID() + "}")
                                .collect(Collectors.joining(",", "[", "]")))
                        .close()
                        .toString())
                .withProtobuf(response.getHeader());
    }

    private static JsonPrinter jsonWithHeader(ResponseHeader header) {
        return new JsonPrinter().open().fields(header);
    }

    private static void fields(Output out, ResponseHeader header, long id, long ttl) {
        Printable.header(out, header);
        out.leaseField("ID", id);
        out.field("TTL", ttl);
    }
}

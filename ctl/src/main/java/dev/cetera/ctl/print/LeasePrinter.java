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

    public static Printable granted(LeaseGrantResponse answer) {
        return Printable.of(
                        answer,
                        out -> out.line("lease " + HexIds.lease(answer.getID()) + " granted with TTL(" + answer.getTTL()
                                + "s)"))
                .withFields(out -> fields(out, answer.getHeader(), answer.getID(), answer.getTTL()))
                .withJson(() -> headed(answer.getHeader())
                        .name("ID")
                        .raw(answer.getID())
                        .name("TTL")
                        .raw(answer.getTTL())
                        .name("Error")
                        .text(answer.getError())
                        .close()
                        .toString())
                .withProtobuf(answer.getHeader()::toByteString);
    }

    public static Printable revoked(long id, LeaseRevokeResponse answer) {
        return Printable.headed(answer, answer.getHeader(), "lease " + HexIds.lease(id) + " revoked");
    }

    public static Printable kept(LeaseKeepAliveResponse answer) {
        return Printable.of(
                        answer,
                        out -> out.line("lease " + HexIds.lease(answer.getID()) + " keepalived with TTL("
                                + answer.getTTL() + ")"))
                .withFields(out -> fields(out, answer.getHeader(), answer.getID(), answer.getTTL()))
                .withJson(() -> headed(answer.getHeader())
                        .name("ID")
                        .raw(answer.getID())
                        .name("TTL")
                        .raw(answer.getTTL())
                        .close()
                        .toString())
                .withProtobuf(answer.getHeader()::toByteString);
    }

    /// Whether a lease's attached keys are printed.
    public enum Keys {
        HIDDEN,
        SHOWN
    }

    public static Printable timeToLive(LeaseTimeToLiveResponse answer, Keys keys) {
        return Printable.of(answer, out -> out.line(describe(answer, keys)))
                .withFields(out -> {
                    fields(out, answer.getHeader(), answer.getID(), answer.getTTL());
                    out.field("GrantedTTL", answer.getGrantedTTL());
                    answer.getKeysList().forEach(key -> out.field("Key", GoStrconv.quote(key)));
                })
                .withJson(() -> headed(answer.getHeader())
                        .name("id")
                        .raw(answer.getID())
                        .name("ttl")
                        .raw(answer.getTTL())
                        .name("granted-ttl")
                        .raw(answer.getGrantedTTL())
                        .name("keys")
                        .raw(base64(answer.getKeysList()))
                        .close()
                        .toString())
                .withProtobuf(answer.getHeader()::toByteString);
    }

    private static String describe(LeaseTimeToLiveResponse answer, Keys keys) {
        var lease = "lease " + HexIds.lease(answer.getID());
        if (answer.getGrantedTTL() == 0 && answer.getTTL() == -1) {
            return lease + " already expired";
        }
        var text = lease + " granted with TTL(" + answer.getGrantedTTL() + "s), remaining(" + answer.getTTL() + "s)";
        if (keys == Keys.SHOWN) {
            text += answer.getKeysList().stream()
                    .map(ByteString::toStringUtf8)
                    .collect(Collectors.joining(" ", ", attached keys([", "])"));
        }
        return text;
    }

    private static String base64(List<ByteString> all) {
        return all.isEmpty()
                ? "null"
                : all.stream()
                        .map(each -> new JsonPrinter().base64(each).toString())
                        .collect(Collectors.joining(",", "[", "]"));
    }

    public static Printable list(LeaseLeasesResponse answer) {
        return Printable.of(answer, out -> {
                    out.line("found " + answer.getLeasesCount() + " leases");
                    answer.getLeasesList().forEach(lease -> out.line(HexIds.lease(lease.getID())));
                })
                .withFields(out -> {
                    Printable.header(out, answer.getHeader());
                    answer.getLeasesList().forEach(lease -> out.leaseField("ID", lease.getID()));
                })
                .withJson(() -> headed(answer.getHeader())
                        .name("leases")
                        .raw(answer.getLeasesList().stream()
                                .map(lease -> "{\"id\":" + lease.getID() + "}")
                                .collect(Collectors.joining(",", "[", "]")))
                        .close()
                        .toString())
                .withProtobuf(answer.getHeader()::toByteString);
    }

    private static JsonPrinter headed(ResponseHeader header) {
        return new JsonPrinter().open().fields(header);
    }

    private static void fields(Output out, ResponseHeader header, long id, long ttl) {
        Printable.header(out, header);
        out.leaseField("ID", id);
        out.field("TTL", ttl);
    }
}

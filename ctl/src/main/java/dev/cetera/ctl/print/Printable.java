package dev.cetera.ctl.print;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.version.Feature;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A command's result in each output format that it supports. Immutable.
///
/// @param fields the `fields` format, or null if it is unsupported; the same holds for the other nullable formats
public record Printable(
        Lines simple,
        @Nullable Lines fields,
        @Nullable Table table,
        Lines json,
        @Nullable Message protobuf) {
    /// Creates a result whose JSON is one text.
    public Printable(
            Lines simple,
            @Nullable Lines fields,
            @Nullable Table table,
            Supplier<String> json,
            @Nullable Message protobuf) {
        this(simple, fields, table, out -> out.line(json.get()), protobuf);
    }

    /// Writes a result in one format.
    public interface Lines {
        void writeTo(Output out);
    }

    /// Signals that a result does not support the requested format.
    public static final class UnsupportedFormatException extends Exception {
        private static final long serialVersionUID = 1;

        UnsupportedFormatException(Format format) {
            super(format.flag() + " not supported as output format");
        }
    }

    /// Returns a result for a response, with the simple, JSON and protobuf formats.
    public static Printable of(Message message, Lines simple) {
        return new Printable(simple, null, null, out -> JsonPrinter.print(message, out), message);
    }

    /// Returns a result for a response that has only a header.
    public static Printable ofHeader(Message message, ResponseHeader header, String simple) {
        return of(message, out -> out.line(simple)).withFields(out -> header(out, header));
    }

    public Printable withFields(Lines newFields) {
        return new Printable(simple, newFields, table, json, protobuf);
    }

    public Printable withTable(Table newTable) {
        return new Printable(simple, fields, newTable, json, protobuf);
    }

    public Printable withJson(Supplier<String> text) {
        return new Printable(simple, fields, table, text, protobuf);
    }

    public Printable withProtobuf(Message message) {
        return new Printable(simple, fields, table, json, message);
    }

    /// Writes the result in the given format.
    ///
    /// @throws UnsupportedFormatException if the format is not supported, in which case nothing is written
    public void print(Format format, Output out) throws UnsupportedFormatException {
        switch (format) {
            case SIMPLE -> simple.writeTo(out);
            case JSON -> json.writeTo(out);
            case FIELDS -> {
                if (fields == null) {
                    throw new UnsupportedFormatException(format);
                }
                fields.writeTo(out);
            }
            case TABLE -> {
                if (table == null) {
                    throw new UnsupportedFormatException(format);
                }
                out.print(table.render(out.has(Feature.CTL_BOX_TABLES) ? Table.Frame.BOX : Table.Frame.ASCII));
            }
            case PROTOBUF -> {
                if (protobuf == null) {
                    throw new UnsupportedFormatException(format);
                }
                out.write(protobuf::writeTo);
            }
        }
        out.flush();
    }

    static void header(Output out, ResponseHeader header) {
        out.idField("ClusterID", header.getClusterId());
        out.idField("MemberID", header.getMemberId());
        if (header.getRevision() > 0 || !out.has(Feature.CTL_HEX_FIELDS)) {
            out.field("Revision", header.getRevision());
        }
        out.field("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
    }
}

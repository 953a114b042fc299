package dev.cetera.entry;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.GoProtobuf;
import java.io.IOException;

/// The decoded data of a normal log entry.
public sealed interface EntryPayload {
    /// The empty entry that starts a leader's term.
    record Empty() implements EntryPayload {}

    record V3(InternalRaftRequest request) implements EntryPayload {
        /// Returns the request ID on which the proposer waits, or 0 if there is none.
        public long id() {
            return request.getID() != 0 ? request.getID() : request.getHeader().getID();
        }
    }

    record V2(Request request) implements EntryPayload {}

    /// Decodes the data of an entry.
    ///
    /// The data has no type tag. As in etcd, it is a v3 request if it parses strictly as one, and otherwise a v2
    /// request if it parses strictly as that. The `v2` field of a v3 request is unwrapped, unless the request also
    /// has the equivalent v3 form.
    ///
    /// @throws InvalidProtocolBufferException if it is neither: the log is corrupt or was written by another
    ///     program
    static EntryPayload decode(byte[] data) throws InvalidProtocolBufferException {
        if (data.length == 0) {
            return new Empty();
        }
        if (WireValidator.V3.accepts(data)) {
            var request = parse(data);
            boolean hasV3Form = request.hasClusterMemberAttrSet() || request.hasClusterVersionSet();
            return request.hasV2() && !hasV3Form ? new V2(request.getV2()) : new V3(request);
        }
        if (WireValidator.V2.accepts(data)) {
            return new V2(Request.parseFrom(data));
        }
        throw new InvalidProtocolBufferException("an entry holds neither a v3 nor a v2 request");
    }

    /// Returns the lease that an entry's data revokes, or 0 if it is no revocation. Other requests are not decoded.
    static long revokedLease(byte[] data) {
        try {
            return mayHaveField(data, InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER)
                            && decode(data) instanceof V3(var request)
                    ? request.getLeaseRevoke().getID()
                    : 0;
        } catch (InvalidProtocolBufferException _) {
            return 0; // no member can apply it
        }
    }

    private static boolean mayHaveField(byte[] data, int number) {
        var in = CodedInputStream.newInstance(data);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == number || !in.skipField(tag)) {
                    return true;
                }
            }
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    private static InternalRaftRequest parse(byte[] data) throws InvalidProtocolBufferException {
        try {
            return InternalRaftRequest.parser().parseFrom(newInput(data));
        } catch (InvalidProtocolBufferException _) {
            // Most likely a name or password with invalid UTF-8, which Go accepts in a string field and Java does not.
            return GoProtobuf.read(InternalRaftRequest.newBuilder(), UnsafeByteOperations.unsafeWrap(data))
                    .build();
        }
    }

    /// Returns a stream with a raised recursion limit: a client's request may already use protobuf's default limit,
    /// and the entry wraps it in another message. Entry data is immutable, so keys and values alias it.
    private static CodedInputStream newInput(byte[] data) {
        var in = UnsafeByteOperations.unsafeWrap(data).newCodedInput();
        in.enableAliasing(true);
        in.setRecursionLimit(WireValidator.MAX_DEPTH);
        return in;
    }
}

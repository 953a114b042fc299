package dev.cetera.v2;

/// The result of applying one v2 request. It is the same on every member.
public sealed interface V2Outcome {
    record Success(V2Event event) implements V2Outcome {}

    /// A successful read.
    ///
    /// @param index the store's index at the time of the read
    record Listed(V2Listing listing, long index) implements V2Outcome {}

    record Refused(V2Error error) implements V2Outcome {}

    /// The request was applied and has no response (SYNC).
    record NoResponse() implements V2Outcome {}

    /// The request has a method that no release proposes, and changed nothing. The proposer receives `etcdserver:
    /// unknown method`.
    record UnknownMethod() implements V2Outcome {}
}

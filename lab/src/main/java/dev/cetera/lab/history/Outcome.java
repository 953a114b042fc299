package dev.cetera.lab.history;

import com.google.protobuf.Message;
import io.grpc.Status;

/// The outcome of a call.
public sealed interface Outcome {
    /// The member's response.
    record Succeeded(Message response) implements Outcome {}

    /// An error that guarantees that the request had no effect and never will.
    record Rejected(Status.Code code, String text) implements Outcome {}

    /// No response, or an error that leaves open whether the request takes effect.
    record Unknown(String reason) implements Outcome {}
}

package dev.cetera.lab.differential;

import com.google.protobuf.Message;

/// An RPC method and its request message.
record Request(Rpc rpc, Message message) {
    Request(String method, Message message) {
        this(Rpc.named(method), message);
    }

    /// Returns a request with no field set.
    static Request empty(String method) {
        return new Request(method, Rpc.named(method).newRequest().build());
    }
}

package dev.cetera.client;

import java.util.List;

/// The response to a [Txn].
///
/// @param succeeded whether all comparisons held
/// @param responses one response per operation of the executed branch, in order
public record TxnResponse(Header header, boolean succeeded, List<OpResponse> responses) implements OpResponse {
    public TxnResponse {
        responses = List.copyOf(responses);
    }

    /// Returns the response to the operation at `index`, which must be a get.
    public GetResponse get(int index) {
        return (GetResponse) responses.get(index);
    }
}

package dev.cetera.client;

/// The response to an [Op]. Inside a transaction's response, the header contains only the revision.
public sealed interface OpResponse permits GetResponse, PutResponse, DeleteResponse, TxnResponse {
    /// Returns the response header.
    Header header();
}

package dev.cetera.rpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

/// An authorized request to `/v2/keys`, as a [RequestInterceptor] sees it. Immutable.
///
/// @param client has a user only if v2 auth has verified it
/// @param key the normalized path, without the namespace
/// @param v3Equivalent the v3 request that reads or writes the same keys
public record V2KeyRequest(Client client, ByteString key, Message v3Equivalent) {}

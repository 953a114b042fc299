/// What a process needs to reach the client port of a member: [EndpointAddress] parses an endpoint, [SrvRecord]
/// finds endpoints in DNS, and [TlsContexts] loads the TLS files. Shared by the client, the proxies, `ceteractl`
/// and a member's discovery. Not part of the public API.
@NullMarked
package dev.cetera.endpoint;

import org.jspecify.annotations.NullMarked;

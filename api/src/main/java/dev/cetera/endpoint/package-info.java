/// What a process needs to reach a member: [EndpointAddress] parses an endpoint, [Hosts] and [Ports] read its parts as
/// Go does, [SrvRecord] finds endpoints in DNS, and [TlsContexts] loads the TLS files. Shared by the client, the
/// proxies, `ceteractl` and the member. Not part of the public API.
@NullMarked
package dev.cetera.endpoint;

import org.jspecify.annotations.NullMarked;

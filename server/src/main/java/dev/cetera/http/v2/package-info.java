/// etcd's v2 HTTP API. Start at [V2Api], which routes a [V2Call] to the endpoints for keys, members, stats and auth.
/// Each endpoint yields a [Reply] without blocking; [V2Handler] and [ReplyWriter] connect them to a channel.
@NullMarked
package dev.cetera.http.v2;

import org.jspecify.annotations.NullMarked;

/// The ports of a member. [dev.cetera.listener.DualPort] carries gRPC and plain HTTP on one socket, for clients or for
/// other members: [dev.cetera.listener.Sniffer] looks at the first bytes of a connection and builds the pipeline that
/// fits. [dev.cetera.listener.HttpPort] carries HTTP alone. Where TLS is served, [dev.cetera.listener.Entrance] and
/// [dev.cetera.listener.Admission] stand before them, and [dev.cetera.http2.Streams] and [dev.cetera.http2.PageStream]
/// serve pages over HTTP/2 as well; [dev.cetera.http2.Resets] has a request that HTTP/2 forbids end alone.
/// [dev.cetera.http2.Outflow] sends long answers and the events of watches past gRPC, and [dev.cetera.http2.Backlog]
/// has calls wait whose client doesn't read. The calls that come all the time go past gRPC altogether
/// ([dev.cetera.http2.DirectCalls], [dev.cetera.http2.DirectAnswers]). [Pages] says what is served there, by
/// [CleanPaths], and [dev.cetera.peer.api.PeerPages] what other members read.
///
/// Ports for clients and members are bound before the member starts, so that an address in use is found before
/// anything is written, and hold their connections until there is something to serve ([dev.cetera.net.Gate]). Other
/// members hear [Pages#early] until then.
@NullMarked
package dev.cetera.http;

import org.jspecify.annotations.NullMarked;

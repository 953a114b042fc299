/// The ports of a member. [DualPort] carries gRPC and plain HTTP on one socket, for clients or for other
/// members: [Sniffer] looks at the first bytes of a connection and builds the pipeline that fits. [HttpPort]
/// carries HTTP alone. Where TLS is served, [Entrance] and [Admission] stand before them, and [Streams] and
/// [PageStream] serve pages over HTTP/2 as well; [Resets] has a request that HTTP/2 forbids end alone. [Outflow]
/// sends long answers and the events of watches past gRPC, and [Backlog] has calls wait whose client doesn't read.
/// The calls that come all the time go past gRPC altogether ([DirectCalls], [DirectAnswers]).
/// [Pages] says what is served there, by [CleanPaths], and [PeerPages] what other members read.
///
/// Ports for clients and members are bound before the member starts, so that an address in use is found before
/// anything is written, and hold their connections until there is something to serve ([Gate]). Other members
/// hear [Pages#early] until then.
@NullMarked
package dev.cetera.http;

import org.jspecify.annotations.NullMarked;

/// Fuzzes every parser of external input. Accepted input must yield a valid result, rejected input must raise the
/// parser's own error, and neither may cost memory or time out of proportion to the input's size.
///
/// A [FuzzTarget] is one parser with its seed inputs and the properties that it checks; [Targets] lists them,
/// and [Oracle] runs one input. [FuzzCommand] (`bin/lab fuzz`) starts a [JazzerRun] per target, in which Jazzer
/// calls the [Harness]. [Recipes] add mutations that know the format ([ProtoMutation], [JsonMutation],
/// [WalFrames], [BoltPages]), and repair checksums so that the code behind them is reached.
///
/// A finding is an exception other than the parser's own error, allocation or CPU time beyond the target's budget,
/// a hang of 30 seconds, a sanitizer's report, or a violated property such as a round trip.
///
/// Out of scope: the TLS protocol, which the JDK implements, and the operator's key files.
@NullMarked
package dev.cetera.lab.fuzz;

import org.jspecify.annotations.NullMarked;

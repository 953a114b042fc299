/// Fuzzes every parser of external input. Accepted input must yield a valid result, rejected input must raise the
/// parser's own error, and neither may cost memory or time out of proportion to the input's size.
///
/// A [FuzzTarget] is one parser with its seed inputs and its oracle; [Targets] lists them. A [Mutator] derives inputs
/// from seeds, blindly ([Havoc]) or with knowledge of the format ([ProtoMutation], [JsonMutation], [WalFrames],
/// [BoltPages]), and repairs checksums so that the code behind them is reached. [Oracle] checks one input, and
/// [Minimizer] shrinks a failing one. The test suite runs a fixed corpus and a few thousand mutations per target.
///
/// The long mode ([FuzzCommand], `bin/lab fuzz`) is coverage-guided: [InstrumentedClasses] loads the product with a
/// counter at every branch, and [FuzzLoop] keeps the inputs that reach new code. Jazzer, the usual Java fuzzer, cannot
/// instrument classes of this Java release; the JDK's class-file API can, and needs no third-party Java agent.
///
/// Out of scope: TLS, which the JDK implements, and the operator's certificate and key files.
@NullMarked
package dev.cetera.lab.fuzz;

import org.jspecify.annotations.NullMarked;

/// The client load for the AOT training run.
///
/// Once after a build, `bin/jvm.sh` starts a member and runs [TrainingLoad] against it. The JVM records the classes
/// that startup needs and the hot methods in an AOT cache. Nothing here runs in a production member.
@NullMarked
package dev.cetera.training;

import org.jspecify.annotations.NullMarked;

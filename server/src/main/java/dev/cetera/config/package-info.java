/// Builds a validated [Config] from arguments, environment variables or a configuration file.
///
/// [MemberSetting] declares the flags. [Flags] parses arguments as Go's `flag` package does, with its error texts.
/// [FlagReader] adds the environment or a [ConfigFile], and [FlagValidator] runs etcd's checks. [CommandLine] turns the
/// result into the [CommandLine.Outcome] that the program acts on.
///
/// A flag that requests an unsupported feature is rejected by name. Flags that only tune such a feature are accepted
/// and have no effect.
@NullMarked
package dev.cetera.config;

import org.jspecify.annotations.NullMarked;

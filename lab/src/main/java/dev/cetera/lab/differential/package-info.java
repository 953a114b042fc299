/// Differential testing: runs one history through a mixed cluster and through an all-Go cluster, and compares them.
///
/// [HistoryGenerator] derives a [Script] from a seed, [Replay] runs it on two [Deployment]s, and [Shrinker] shortens a
/// script that fails. [KnownDifference] lists the deliberate differences. Start at [DifferentialCommand].
///
/// A history calls every method of the v3 API, with extreme values, several users and stale tokens. Between calls,
/// members join, leave, lag or are taken over, backups are restored, and the release changes. It has no v2 requests,
/// TLS, concurrent clients or progress requests.
///
/// Other tests compare HTTP responses on the wire, rare settings and spellings of addresses.
@NullMarked
package dev.cetera.lab.differential;

import org.jspecify.annotations.NullMarked;

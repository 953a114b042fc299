/// Quotas and rate limits from `--limits-file`.
///
/// [LimitInterceptor] checks them at admission, so they need no log entry and work beside etcd members. [LimitsFile]
/// parses the file, `PrefixSize` follows what a prefix stores, and `TokenBucket` measures a rate.
@NullMarked
package dev.cetera.limits;

import org.jspecify.annotations.NullMarked;

/// The audit log: one JSON line for each write, administrative call and refusal.
///
/// [AuditInterceptor] selects the requests, `AuditLine` formats them, and [AuditWriter] writes them without ever making
/// a request wait.
@NullMarked
package dev.cetera.audit;

import org.jspecify.annotations.NullMarked;

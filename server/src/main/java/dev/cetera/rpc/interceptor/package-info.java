/// The gRPC interceptors for authentication, metrics and request parsing.
///
/// Start with [AuthInterceptor], which resolves a [CallCredential] to a caller and stores it in the [CallerContext].
/// [MetricsInterceptor] counts calls and handles those that require a leader.
///
/// Interceptors only authenticate; the node checks permissions.
@NullMarked
package dev.cetera.rpc.interceptor;

import org.jspecify.annotations.NullMarked;

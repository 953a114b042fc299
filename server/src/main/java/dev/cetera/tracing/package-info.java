/// Distributed tracing: [TracingInterceptor] exports a span for each sampled request through the OpenTelemetry SDK. No
/// class of the SDK is loaded unless tracing is on.
@NullMarked
package dev.cetera.tracing;

import org.jspecify.annotations.NullMarked;

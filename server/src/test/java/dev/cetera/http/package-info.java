/// Tests of HTTP request handling, and their helpers.
@NullMarked
package dev.cetera.http;

import org.jspecify.annotations.NullMarked;

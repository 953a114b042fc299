/// The parser of a member's `/metrics`, shared by the member, the console and `ceteractl`. Not part of the public API.
@NullMarked
package dev.cetera.prometheus;

import org.jspecify.annotations.NullMarked;

/// Decoding of the text files that users write, shared by all programs and the client. Not part of the public API.
@NullMarked
package dev.cetera.text;

import org.jspecify.annotations.NullMarked;

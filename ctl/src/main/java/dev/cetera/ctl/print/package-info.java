/// Output formatting. Start with [Printable], which holds a result in each [Format] that it supports.
///
/// JSON, quoted text and each [Table] match the output of Go's and etcdctl's libraries byte for byte, because scripts
/// parse them. User input is represented as [dev.cetera.golang.RawText].
@NullMarked
package dev.cetera.ctl.print;

import org.jspecify.annotations.NullMarked;

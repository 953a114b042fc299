/// The checks of `ceteractl cluster doctor`. [Doctor] is the entry point. It returns [Finding]s, which
/// [FindingsPrinter] formats. Nothing in this package changes a cluster's data or a member's files.
@NullMarked
package dev.cetera.ctl.doctor;

import org.jspecify.annotations.NullMarked;

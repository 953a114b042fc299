/// The command line, beside etcdctl.
@NullMarked
package dev.cetera.lab.interop.ctl;

import org.jspecify.annotations.NullMarked;

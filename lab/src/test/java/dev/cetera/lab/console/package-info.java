/// Tests of the web console: its API against members, and its page in Chromium.
@NullMarked
package dev.cetera.lab.console;

import org.jspecify.annotations.NullMarked;

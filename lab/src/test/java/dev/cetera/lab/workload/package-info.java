/// Tests of the randomized clients against in-memory fake members.
@NullMarked
package dev.cetera.lab.workload;

import org.jspecify.annotations.NullMarked;

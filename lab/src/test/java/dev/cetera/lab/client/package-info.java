/// Tests of the Cetera client against real Cetera and etcd members.
@NullMarked
package dev.cetera.lab.client;

import org.jspecify.annotations.NullMarked;

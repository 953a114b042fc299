/// Tests the model against etcd's documented behavior.
@NullMarked
package dev.cetera.lab.model;

import org.jspecify.annotations.NullMarked;

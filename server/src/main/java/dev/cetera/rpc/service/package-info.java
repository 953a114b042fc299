@NullMarked
package dev.cetera.rpc.service;

import org.jspecify.annotations.NullMarked;

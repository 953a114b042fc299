@NullMarked
package dev.cetera.rpc.interceptor;

import org.jspecify.annotations.NullMarked;

/// The console's read and write operations on a cluster. Their results are records, which are sent to the page as JSON.
@NullMarked
package dev.cetera.console.service;

import org.jspecify.annotations.NullMarked;

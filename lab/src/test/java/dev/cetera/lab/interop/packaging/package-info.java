/// Builds the packages with `bin/package` and uses each as an operator would, in a throwaway root file system.
@NullMarked
package dev.cetera.lab.interop.packaging;

import org.jspecify.annotations.NullMarked;

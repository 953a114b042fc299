/// The timestamped requests and responses of clients, which are the input of the checkers.
///
/// A [History] is recorded while clients run, in the simulator or against real processes, and read afterwards. An
/// [Operation] is one unary call; a [Watch] is one client watcher with all the streams it used.
@NullMarked
package dev.cetera.lab.history;

import org.jspecify.annotations.NullMarked;

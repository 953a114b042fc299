/// The record of the certificates that clients present, which shows whom an expiry or a dropped CA would lock out.
@NullMarked
package dev.cetera.node.certificate;

import org.jspecify.annotations.NullMarked;

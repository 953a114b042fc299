package dev.cetera.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a parameter of a [CeteraTest] that receives the client URLs of all members, for use with any etcd client. Its
/// type is `List<String>`, `String[]`, `List<URI>`, `URI[]`, or `String` for a comma-separated list.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Endpoints {}

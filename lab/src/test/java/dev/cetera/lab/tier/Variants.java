package dev.cetera.lab.tier;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.ArgumentsSource;

/// The cases of a parameterized test, each a list of arguments separated by commas. A test with another source of
/// cases has the tag `variants`, and asks [Tier].
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Tag("variants")
@ArgumentsSource(VariantsProvider.class)
public @interface Variants {
    /// The cases that always run.
    String[] eachChange();

    /// The cases that `bin/test --interop` omits.
    String[] daily();
}

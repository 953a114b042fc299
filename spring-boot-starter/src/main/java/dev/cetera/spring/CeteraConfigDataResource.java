package dev.cetera.spring;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataResource;

/// A key prefix in a cluster, as the source of a configuration import. Immutable.
final class CeteraConfigDataResource extends ConfigDataResource {
    final CeteraProperties connection;
    final String prefix;

    /// Spring's own accessor is not visible to loaders.
    final boolean optional;

    CeteraConfigDataResource(CeteraProperties connection, String prefix, boolean optional) {
        super(optional);
        this.connection = connection;
        this.prefix = prefix;
        this.optional = optional;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CeteraConfigDataResource that
                && connection.equals(that.connection)
                && prefix.equals(that.prefix)
                && optional == that.optional;
    }

    @Override
    public int hashCode() {
        return Objects.hash(connection, prefix, optional);
    }

    @Override
    public String toString() {
        return CeteraConfigDataLocationResolver.SCHEME + prefix;
    }
}

package dev.cetera.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.core.env.MapPropertySource;

/// A key prefix in a cluster, as the source of a configuration import. Confined to the thread that starts the
/// application.
final class CeteraConfigDataResource extends ConfigDataResource {
    /// The connection settings. Null in Spring's first pass, in which the resource only reserves the rank of `target`.
    final @Nullable CeteraProperties connection;

    final String prefix;

    /// Whether the import is optional. Spring's own accessor is not visible to loaders.
    final boolean optional;

    /// The property source that receives the imported properties.
    final MapPropertySource target;

    CeteraConfigDataResource(
            @Nullable CeteraProperties connection, String prefix, boolean optional, MapPropertySource target) {
        super(optional);
        this.connection = connection;
        this.prefix = prefix;
        this.optional = optional;
        this.target = target;
    }

    /// Spring loads equal resources only once: each target is ranked once, and each prefix of a cluster is read once.
    private Object identity() {
        return connection == null ? target.getName() : List.of(connection, prefix, optional);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CeteraConfigDataResource that && identity().equals(that.identity());
    }

    @Override
    public int hashCode() {
        return identity().hashCode();
    }

    @Override
    public String toString() {
        return CeteraConfigDataLocationResolver.SCHEME + prefix;
    }
}

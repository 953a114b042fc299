package dev.cetera.spring;

import java.util.List;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.Profiles;

/// Resolves `cetera:PREFIX` in `spring.config.import`. Without a prefix it uses `/config/APPLICATION/`. Stateless.
final class CeteraConfigDataLocationResolver implements ConfigDataLocationResolver<CeteraConfigDataResource> {
    static final String SCHEME = "cetera:";

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(SCHEME);
    }

    /// Waits for the profiles, because they may select another cluster.
    @Override
    public List<CeteraConfigDataResource> resolve(
            ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return List.of();
    }

    @Override
    public List<CeteraConfigDataResource> resolveProfileSpecific(
            ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
        var binder = context.getBinder();
        var connection = binder.bindOrCreate(CeteraProperties.PREFIX, CeteraProperties.class);
        var prefix = location.getNonPrefixedValue(SCHEME);
        if (prefix.isEmpty()) {
            prefix = "/config/"
                    + binder.bind("spring.application.name", String.class).orElse("application");
        }
        // Or /config/app would include the keys of /config/app2.
        var directory = prefix.endsWith("/") ? prefix : prefix + "/";
        return List.of(new CeteraConfigDataResource(connection, directory, location.isOptional()));
    }
}

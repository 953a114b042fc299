package dev.cetera.spring;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.core.env.MapPropertySource;

/// Resolves `cetera:PREFIX` in `spring.config.import`. Without a prefix it uses `/config/APPLICATION/`.
///
/// Spring resolves an import twice, before and after it knows the profiles, and ranks all results of the second pass
/// above those of the first. The keys can be read only in the second pass, because a profile may select the cluster. To
/// keep the import's rank among imports of other kinds, the first pass yields an empty property source, which the
/// second one fills.
///
/// Confined to the thread that starts the application.
final class CeteraConfigDataLocationResolver implements ConfigDataLocationResolver<CeteraConfigDataResource> {
    static final String SCHEME = "cetera:";

    private record Import(@Nullable ConfigDataResource importer, String location) {}

    private final Map<Import, MapPropertySource> sources = new HashMap<>();

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return location.hasPrefix(SCHEME);
    }

    @Override
    public List<CeteraConfigDataResource> resolve(
            ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return List.of(new CeteraConfigDataResource(
                null, prefix(context, location), location.isOptional(), source(context, location)));
    }

    @Override
    public List<CeteraConfigDataResource> resolveProfileSpecific(
            ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
        var connection = context.getBinder().bindOrCreate(CeteraProperties.PREFIX, CeteraProperties.class);
        return List.of(new CeteraConfigDataResource(
                connection, prefix(context, location), location.isOptional(), source(context, location)));
    }

    private MapPropertySource source(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        // An environment keeps only one property source of each name.
        var name = SCHEME + prefix(context, location);
        boolean isNameTaken =
                sources.values().stream().anyMatch(source -> source.getName().equals(name));
        var uniqueName = isNameTaken ? name + " #" + sources.size() : name;
        return sources.computeIfAbsent(
                new Import(context.getParent(), location.toString()),
                key -> new MapPropertySource(uniqueName, new LinkedHashMap<>()));
    }

    private static String prefix(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        var prefix = location.getNonPrefixedValue(SCHEME);
        if (prefix.isEmpty()) {
            prefix = "/config/"
                    + context.getBinder()
                            .bind("spring.application.name", String.class)
                            .orElse("application");
        }
        // Without the trailing slash, /config/app would include the keys of /config/app2.
        return prefix.endsWith("/") ? prefix : prefix + "/";
    }
}

package dev.cetera.spring;

import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KeyRange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataResourceNotFoundException;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.env.MapPropertySource;

/// Reads the keys of a prefix, at one revision, as properties: `PREFIX/server/port` becomes `server.port`. It runs
/// before any bean exists, and therefore uses a client of its own.
///
/// Confined to the thread that starts the application.
final class CeteraConfigDataLoader implements ConfigDataLoader<CeteraConfigDataResource> {
    /// The maximum number of keys to import. More keys indicate a wrong prefix.
    static final int MAX_KEYS = 10_000;

    private static final Pattern LOADING_PROPERTY = Pattern.compile("^spring\\.(config|profiles)\\.");

    private final Log log;

    CeteraConfigDataLoader(DeferredLogFactory logs) {
        this.log = logs.getLog(CeteraConfigDataLoader.class);
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, CeteraConfigDataResource resource) {
        if (resource.connection == null) {
            return new ConfigData(List.of(resource.target));
        }
        var response = read(resource, resource.connection);
        if (response.kvs().isEmpty()) {
            throw new ConfigDataResourceNotFoundException(resource);
        }
        if (response.more()) {
            throw new IllegalStateException(
                    resource + " has " + response.count() + " keys; at most " + MAX_KEYS + " can be imported");
        }
        var properties = new LinkedHashMap<String, Object>();
        for (var kv : response.kvs()) {
            var name = kv.key().string().substring(resource.prefix.length()).replace('/', '.');
            if (!name.isEmpty() && properties.put(name, kv.value().string()) != null) {
                throw new IllegalStateException(resource + " has several keys for the property " + name);
            }
        }
        // Spring interprets these properties only in a source that has them when it is loaded.
        if (properties.keySet().stream().anyMatch(LOADING_PROPERTY.asPredicate())) {
            return new ConfigData(List.of(new MapPropertySource(resource + " (after profiles)", properties)));
        }
        resource.target.getSource().putAll(properties);
        return ConfigData.EMPTY;
    }

    private GetResponse read(CeteraConfigDataResource resource, CeteraProperties connection) {
        // The dial timeout bounds the wait for a connection even if requests have no deadline.
        try (var client = connection.toBuilder().waitUntilConnected().connect()) {
            return client.kv().get(KeyRange.prefix(resource.prefix), GetOption.DEFAULTS.withLimit(MAX_KEYS));
        } catch (EtcdException e) {
            var message = "cannot read " + resource + " from " + connection.endpoints() + ": " + e.text();
            if (resource.optional && (e instanceof DeadlineException || e.mayPass())) {
                log.warn(message + "; skipping this optional import");
                throw new ConfigDataResourceNotFoundException(resource, e);
            }
            throw new IllegalStateException(message, e);
        }
    }
}

package dev.cetera.junit;

import dev.cetera.client.Client;
import java.lang.reflect.Type;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/// Resolves the parameters of a [CeteraTest]. A cluster is kept in the store of its test, or of the annotated class if
/// it is shared, and JUnit closes it with that store.
///
/// Stateless and thread-safe.
final class CeteraExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(CeteraExtension.class);

    /// Lets a constructor receive the cluster of the test that the instance is created for.
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext rootContext) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        var type = parameter.getParameter().getType();
        return type == CeteraCluster.class || type == Client.class || parameter.isAnnotated(Endpoints.class);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        if (parameter.isAnnotated(Endpoints.class)) {
            return converter(parameter.getParameter().getParameterizedType())
                    .apply(cluster(context).endpoints());
        }
        var cluster = cluster(context);
        return parameter.getParameter().getType() == Client.class ? cluster.client() : cluster;
    }

    private static Function<List<String>, Object> converter(Type type) {
        return switch (type.getTypeName()) {
            case "java.lang.String" -> urls -> String.join(",", urls);
            case "java.lang.String[]" -> urls -> urls.toArray(String[]::new);
            case "java.util.List<java.lang.String>" -> urls -> urls;
            case "java.net.URI[]" -> urls -> urls.stream().map(URI::create).toArray(URI[]::new);
            case "java.util.List<java.net.URI>" ->
                urls -> urls.stream().map(URI::create).toList();
            default ->
                throw new ParameterResolutionException("@Endpoints needs a parameter of the type List<String>,"
                        + " String[], List<URI>, URI[] or String, not " + type.getTypeName());
        };
    }

    private static CeteraCluster cluster(ExtensionContext context) {
        var annotatedContext = context;
        var annotation = AnnotationSupport.findAnnotation(annotatedContext.getElement(), CeteraTest.class);
        while (annotation.isEmpty()) {
            annotatedContext = annotatedContext.getParent().orElseThrow();
            annotation = AnnotationSupport.findAnnotation(annotatedContext.getElement(), CeteraTest.class);
        }
        // Each invocation of a parameterized class or a repeated test has a context with the element of its template.
        var element = annotatedContext.getElement();
        annotatedContext = annotatedContext
                .getParent()
                .filter(parent -> parent.getElement().equals(element))
                .orElse(annotatedContext);
        var settings = annotation.get();
        if (!settings.shared() && context.getTestMethod().isEmpty()) {
            throw new ParameterResolutionException(
                    "each test has its own cluster, so there is none outside of a test; use @CeteraTest(shared = true)");
        }
        return getOrStart(settings.shared() ? annotatedContext : context, settings);
    }

    @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent
    private static CeteraCluster getOrStart(ExtensionContext owner, CeteraTest settings) {
        // A store also returns the values of its parents, so the key names the owner.
        return Objects.requireNonNull(owner.getStore(NAMESPACE)
                .getOrComputeIfAbsent(owner.getUniqueId(), id -> start(settings), CeteraCluster.class));
    }

    private static CeteraCluster start(CeteraTest settings) {
        return CeteraCluster.builder()
                .members(settings.members())
                .release(settings.release())
                .flags(settings.flags())
                .childProcesses(settings.childProcesses())
                .start();
    }
}

package dev.cetera.lab.tier;

import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.support.ParameterDeclarations;

/// Provides those [Variants] that the running tier has.
final class VariantsProvider extends AnnotationBasedArgumentsProvider<Variants> {
    @Override
    protected Stream<Arguments> provideArguments(
            ParameterDeclarations parameters, ExtensionContext context, Variants variants) {
        return Stream.concat(
                        Stream.of(variants.eachChange()),
                        Tier.runsAllVariants() ? Stream.of(variants.daily()) : Stream.empty())
                .map(arguments -> Arguments.of((Object[]) arguments.split(", ", -1)));
    }
}

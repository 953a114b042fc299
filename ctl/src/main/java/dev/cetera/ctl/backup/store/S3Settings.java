package dev.cetera.ctl.backup.store;

import dev.cetera.ctl.rpc.Target;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/// Builds an S3 client from the standard variables and files. The SDK reads most of them itself. This class adds those
/// that the AWS CLI has and the SDK for Java lacks, and the defaults that other stores than Amazon's need. Immutable.
record S3Settings(Map<String, String> environment, ProfileFile profiles) {
    /// Returns a client.
    ///
    /// @throws IllegalArgumentException if a setting is invalid
    S3Client client() throws IOException {
        var endpoint = endpoint();
        var region = setting("region", "AWS_REGION", "AWS_DEFAULT_REGION")
                .map(Region::of)
                .orElse(Region.US_EAST_1);
        // For the SDK's own clients. Without a region, that for STS would ignore the endpoint.
        var properties = System.getProperties();
        properties.putIfAbsent(SdkSystemSetting.AWS_REGION.property(), region.id());
        properties.putIfAbsent(SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.property(), S3HttpService.class.getName());
        var builder = S3Client.builder()
                .httpClientBuilder(S3HttpService.builder(this))
                .credentialsProvider(credentials())
                .region(region)
                // The configured region is often the machine's, and not the bucket's.
                .crossRegionAccessEnabled(true)
                .overrideConfiguration(overrides -> overrides.retryStrategy(RetryMode.STANDARD))
                // Not every store has checksums in trailers. Uploads carry Content-MD5 instead.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false));
        if (endpoint.isPresent()) {
            boolean virtual = profile("s3.addressing_style").equals(Optional.of("virtual"));
            builder.endpointOverride(url(endpoint.get())).forcePathStyle(!virtual);
        }
        return builder.build();
    }

    /// Returns the endpoint of another store than Amazon's, by the precedence of the AWS CLI.
    Optional<String> endpoint() {
        if (setting("ignore_configured_endpoint_urls", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")
                .filter("true"::equalsIgnoreCase)
                .isPresent()) {
            return Optional.empty();
        }
        return variable("AWS_ENDPOINT_URL_S3")
                .or(() -> variable("AWS_ENDPOINT_URL"))
                .or(() -> profile("services")
                        .flatMap(name -> profiles.getSection("services", name))
                        .flatMap(services -> services.property("s3.endpoint_url")))
                .or(() -> profile("endpoint_url"));
    }

    /// Returns the configured CA bundle, or the system's if Java has no trust store, as in the packages.
    Optional<Path> caBundle() {
        return setting("ca_bundle", "AWS_CA_BUNDLE")
                .map(Path::of)
                .or(() -> Optional.ofNullable(Target.systemCaBundle()));
    }

    private AwsCredentialsProvider credentials() {
        var id = variable("AWS_ACCESS_KEY_ID");
        var secret = variable("AWS_SECRET_ACCESS_KEY");
        if (id.isEmpty() || secret.isEmpty()) {
            return DefaultCredentialsProvider.builder().build();
        }
        var token = variable("AWS_SESSION_TOKEN");
        return StaticCredentialsProvider.create(
                token.isPresent()
                        ? AwsSessionCredentials.create(id.get(), secret.get(), token.get())
                        : AwsBasicCredentials.create(id.get(), secret.get()));
    }

    private static URI url(String endpoint) {
        try {
            var url = new URI(endpoint);
            if (url.getHost() != null && ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))) {
                return url;
            }
        } catch (URISyntaxException _) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                "S3 endpoint " + GoStrconv.quote(endpoint) + ": expected a URL such as https://s3.example.com");
    }

    /// Returns the first of the variables that is set, or else the profile's property.
    private Optional<String> setting(String property, String... variables) {
        return Stream.of(variables)
                .flatMap(name -> variable(name).stream())
                .findFirst()
                .or(() -> profile(property));
    }

    private Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).map(String::strip).filter(value -> !value.isEmpty());
    }

    private Optional<String> profile(String property) {
        return profiles.profile(variable("AWS_PROFILE").orElse("default"))
                .flatMap(selected -> selected.property(property));
    }
}

package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.CommandLine.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ProxyCommandTest {
    private static Outcome read(String line) {
        return CommandLine.read(List.of(line.split(" ", -1)), Map.of("ETCD_RETRY_DELAY", "1s"));
    }

    @Test
    void flagsMaySurroundStartListsAccumulateAndEnvironmentIsIgnored() {
        var proxy = (Outcome.Proxy) read("gateway --endpoints a:1,b:2 start --endpoints=c:3 --listen-addr=[::1]:5");
        assertThat(proxy.command()).isEqualTo(ProxyCommand.GATEWAY);
        assertThat(proxy.listenUrl().address()).isEqualTo("[::1]:5");
        assertThat(proxy.settings().list("endpoints")).containsExactly("a:1", "b:2", "c:3");
        assertThat(proxy.settings().duration("retry-delay")).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void aV2ProxyNeedsNoAdvertisedClientUrl() {
        assertThat(read("--proxy=on --listen-client-urls=http://127.0.0.1:1")).isInstanceOf(Outcome.Run.class);
    }

    @ParameterizedTest
    @CsvSource({"gateway, --retry-delay", "grpc-proxy start --help, --namespace"})
    void printsHelp(String line, String flag) {
        assertThat(((Outcome.Print) read(line)).out()).contains("start [flags]", flag);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "gateway stop | unknown command \"stop\" for \"cetera gateway\"",
                "gateway start now | unknown command \"now\"",
                "gateway start --namespace=a | flag provided but not defined: -namespace",
                "gateway start --listen-addr=host | invalid --listen-addr \"host\", expected host:port",
                "gateway start --listen-addr=host:65536 | invalid --listen-addr",
                "gateway start --retry-delay=-1s | --retry-delay=-1s is negative",
                "grpc-proxy start --resolver-prefix=p | invalid resolver-ttl 0",
                "grpc-proxy start --resolver-user=u | --resolver-user and --resolver-password-file need each other and --resolver-prefix",
                "grpc-proxy start --resolver-ttl=5 | invalid resolver-prefix \"\"",
                "grpc-proxy start --resolver-ttl=5 --resolver-prefix=p --advertise-client-url= | invalid advertise-client-url",
                "grpc-proxy start --max-send-bytes=-1 | --max-send-bytes=-1 is out of range",
                "grpc-proxy start --metrics-addr=host:1 | invalid value \"host:1\" for flag -metrics-addr",
                "grpc-proxy start --cert=c | --cert and --key must be set together",
                "grpc-proxy start --trusted-ca-file=ca | --trusted-ca-file requires --cert-file",
                "grpc-proxy start --client-crl-file=crl | --client-crl-file requires --trusted-ca-file",
                "grpc-proxy start --experimental-leasing-prefix=l | --experimental-leasing-prefix=l is not supported"
            })
    void rejectsBadArguments(String line, String message) {
        assertThat(read(line)).isInstanceOfSatisfying(Outcome.Fatal.class, fatal -> {
            assertThat(fatal.message()).startsWith(message);
            assertThat(fatal.exitCode()).isOne();
        });
    }

    @ParameterizedTest
    @EnumSource
    void everyFlagIsDocumented(ProxyCommand command) throws IOException {
        var page = Files.readString(Path.of("../docs/proxies.md"));
        assertThat(command.flags()).allSatisfy(flag -> assertThat(page).contains("`--" + flag.name() + "`"));
    }

    @Test
    void theHelpOfEachCommandShowsItsOwnDataDirectory() {
        Map.of("--help", "${name}.etcd", "dev --help", "", "grpc-proxy start --help", "default.proxy")
                .forEach((line, directory) -> assertThat(CommandLine.read(List.of(line.split(" ", -1)), Map.of())
                                .toString())
                        .contains("--data-dir '" + directory + "'"));
    }
}

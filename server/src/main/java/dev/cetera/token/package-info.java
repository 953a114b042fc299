/// The auth tokens that clients present after they have authenticated with a password. Start at [TokenProvider];
/// [TokenOptions] selects the implementation from `--auth-token`.
///
/// With [SimpleTokenProvider], one member generates a token and replicates it through the raft log; tokens live in
/// memory and expire when unused. [JwtTokenProvider] issues JSON Web Tokens, which need no server state: any member
/// with the public key can verify them. Providers are thread-safe.
@NullMarked
package dev.cetera.token;

import org.jspecify.annotations.NullMarked;

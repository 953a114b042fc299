package dev.cetera.cluster;

import dev.cetera.v2.V2FormatException;
import java.util.List;

/// A cluster member, as recorded in the replicated membership. Immutable.
///
/// @param id unsigned, never 0
/// @param peerUrls the URLs at which other members reach it
/// @param name empty until the member has started and published its attributes
/// @param clientUrls empty until the member has published its attributes
/// @param learner whether it replicates the log without voting (cluster version 3.4 and later)
public record Member(long id, List<String> peerUrls, String name, List<String> clientUrls, boolean learner) {
    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }

    /// Returns a voter that has not published its attributes yet.
    public static Member of(long id, List<String> peerUrls, String name) {
        return new Member(id, peerUrls, name, List.of(), false);
    }

    /// Parses a JSON array of members in the format of [#json], preserving their order.
    ///
    /// @throws V2FormatException if the text is malformed
    public static List<Member> listFromJson(String json) throws V2FormatException {
        return MemberJson.readList(json);
    }

    /// The attributes that a member publishes about itself.
    public record Attributes(String name, List<String> clientUrls) {
        public Attributes {
            clientUrls = List.copyOf(clientUrls);
        }

        /// Returns the JSON value of `PUT /0/members/<id>/attributes`.
        public String json() {
            return MemberJson.encodeAttributes(this);
        }
    }

    public boolean isStarted() {
        return !name.isEmpty();
    }

    /// Returns whether a process has run under this ID, which shows in the client URLs that it has published. An
    /// initial member has its name before that.
    public boolean hasRun() {
        return !clientUrls.isEmpty();
    }

    public Attributes attributes() {
        return new Attributes(name, clientUrls);
    }

    /// Returns the JSON used in a conf change's context and in the bucket `members`.
    public String json() {
        return MemberJson.encodeMember(this);
    }

    Member withAttributes(Attributes attributes) {
        return new Member(id, peerUrls, attributes.name(), attributes.clientUrls(), learner);
    }

    Member withPeerUrls(List<String> urls) {
        return new Member(id, urls, name, clientUrls, learner);
    }

    public Member asVoter() {
        return withLearner(false);
    }

    Member withLearner(boolean isLearner) {
        return new Member(id, peerUrls, name, clientUrls, isLearner);
    }
}

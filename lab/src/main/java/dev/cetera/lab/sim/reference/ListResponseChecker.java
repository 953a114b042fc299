package dev.cetera.lab.sim.reference;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserListResponse;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Outcome;
import java.util.Set;
import java.util.stream.Collectors;

/// Checks the member, user and role lists returned to clients: each must match the state after some log entry, however
/// old.
public final class ListResponseChecker {
    private ListResponseChecker() {}

    public static void check(History history, ReferenceLog referenceLog) {
        for (var operation : history.operations()) {
            ReferenceLog.check(
                    !(operation.outcome() instanceof Outcome.Succeeded(var response))
                            || matchesPastState(operation.request(), response, referenceLog),
                    () -> operation + " matches no past state");
        }
    }

    private static boolean matchesPastState(Message request, Message response, ReferenceLog referenceLog) {
        return switch (response) {
            case MemberListResponse list -> {
                var ids = list.getMembersList().stream().map(Member::getID).collect(Collectors.toSet());
                yield referenceLog.anyStateMatches((members, _) -> members.equals(ids));
            }
            case AuthUserListResponse list -> {
                var names = Set.copyOf(list.getUsersList());
                yield referenceLog.anyStateMatches(
                        (_, authModel) -> authModel.users().keySet().equals(names));
            }
            case AuthUserGetResponse user -> {
                var name = ((AuthUserGetRequest) request).getName();
                var roles = Set.copyOf(user.getRolesList());
                yield referenceLog.anyStateMatches(
                        (_, authModel) -> roles.equals(authModel.users().get(name)));
            }
            case AuthRoleGetResponse role -> {
                var name = ((AuthRoleGetRequest) request).getRole();
                yield referenceLog.anyStateMatches((_, authModel) ->
                        role.getPermList().equals(authModel.roles().get(name)));
            }
            default -> true;
        };
    }
}

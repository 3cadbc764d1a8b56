// warder policy grant group:shop/team editor --namespace shop
@only("secret")
@id("read")
permit (
    principal in Group::"shop/team",
    action in [
        Action::"credential.read",
        Action::"credential.reveal"
    ],
    resource in Namespace::"shop"
);

@only("secret")
@id("edit")
permit (
    principal in Group::"shop/team",
    action in [
        Action::"credential.write",
        Action::"credential.rotate",
        Action::"credential.delete",
        Action::"credential.restore"
    ],
    resource in Namespace::"shop"
)
unless { context.destroys };

@only("secret")
@id("workloads-edit")
permit (
    principal is Workload in Group::"shop/team",
    action in [
        Action::"credential.write",
        Action::"credential.rotate",
        Action::"credential.delete"
    ],
    resource in Namespace::"shop"
)
unless { context.destroys };

@only("secret")
@id("token")
permit (principal is Workload in Group::"shop/team", action == Action::"token.issue", resource);

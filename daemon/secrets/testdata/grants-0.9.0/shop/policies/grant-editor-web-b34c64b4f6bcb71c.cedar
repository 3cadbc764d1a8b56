// warder policy grant workload:shop/web editor --namespace shop
@only("secret")
@id("read")
permit (
    principal == Workload::"shop/web",
    action in [
        Action::"credential.read",
        Action::"credential.reveal"
    ],
    resource in Namespace::"shop"
);

@only("secret")
@id("workloads-edit")
permit (
    principal == Workload::"shop/web",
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
permit (principal == Workload::"shop/web", action == Action::"token.issue", resource);

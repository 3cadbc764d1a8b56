// warder policy grant workload:shop/web planner --namespace shop
@id("read")
permit (
    principal == Workload::"shop/web",
    action in [
        Action::"identity.read",
        Action::"policy.read",
        Action::"issuer.read",
        Action::"limit.read",
        Action::"device.read",
        Action::"signer.read",
        Action::"credential.read",
        Action::"database-role.read"
    ],
    resource in Namespace::"shop"
);

@id("check")
permit (
    principal == Workload::"shop/web",
    action in [
        Action::"plan.check"
    ],
    resource in Namespace::"shop"
);

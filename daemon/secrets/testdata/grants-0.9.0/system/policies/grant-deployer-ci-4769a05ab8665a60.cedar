// warder policy grant workload:shop/ci deployer --namespace shop
@id("read")
permit (
    principal == Workload::"shop/ci",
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

@id("apply")
permit (
    principal == Workload::"shop/ci",
    action in [
        Action::"identity.create",
        Action::"identity.update",
        Action::"identity.set-groups",
        Action::"policy.write",
        Action::"issuer.add",
        Action::"issuer.remove",
        Action::"limit.write",
        Action::"device.configure",
        Action::"signer.write",
        Action::"rotation.configure"
    ],
    resource in Namespace::"shop"
);

@id("database-roles")
permit (
    principal == Workload::"shop/ci",
    action in [
        Action::"database-role.write"
    ],
    resource in Namespace::"shop"
)
when { context.loosens };

@only("secret")
@id("logins")
permit (
    principal == Workload::"shop/ci",
    action in [
        Action::"credential.write",
        Action::"credential.rotate"
    ],
    resource in Namespace::"shop"
)
when { context.loosens };

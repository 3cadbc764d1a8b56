// warder policy grant operator:system/bob reader --namespace shop
@only("secret")
@id("read")
permit (
    principal == Operator::"system/bob",
    action in [
        Action::"credential.read",
        Action::"credential.reveal"
    ],
    resource in Namespace::"shop"
);

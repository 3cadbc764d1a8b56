// warder policy grant operator:shop/ann viewer --namespace shop
@only("secret")
@id("read")
permit (
    principal == Operator::"shop/ann",
    action in [
        Action::"credential.read"
    ],
    resource in Namespace::"shop"
);

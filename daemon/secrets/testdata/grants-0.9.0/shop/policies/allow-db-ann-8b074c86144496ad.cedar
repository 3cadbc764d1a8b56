// warder secret allow shop/db operator:shop/ann
@only("secret")
@id("read")
permit (
    principal == Operator::"shop/ann",
    action in [Action::"credential.read", Action::"credential.reveal"],
    resource == Credential::"shop/db"
);

// warder secret allow shop/db workload:mail/job
@share("read")
@only("secret")
@id("read")
permit (
    principal == Workload::"mail/job",
    action in [Action::"credential.read", Action::"credential.reveal"],
    resource == Credential::"shop/db"
);

@only("secret")
@id("token")
permit (principal == Workload::"mail/job", action == Action::"token.issue", resource);

# Applies the settings of $pods[0] to the image's runc configuration, as a kubelet does. $dir is the test's directory.
$pods[0] as {metadata: {$name}, $spec}
| $spec.containers[0] as $container
| def bind(from; to; mode): {type: "bind", source: "\($dir)/\(from)", destination: to, options: ["bind", mode]};

  .root = {path: "\($dir)/image/rootfs", readonly: $container.securityContext.readOnlyRootFilesystem}
| .process.terminal = false
| .process.rlimits = []
| .process.user = {uid: $spec.securityContext.runAsUser, gid: $spec.securityContext.runAsGroup}
| .process.noNewPrivileges = ($container.securityContext.allowPrivilegeEscalation == false)
| if $container.securityContext.capabilities.drop == ["ALL"] then .process.capabilities = {} else . end
| .process.env += [$container.env[] | "\(.name)=\(.value // {"metadata.name": $name}[.valueFrom.fieldRef.fieldPath])"]
| .mounts += [$container.volumeMounts[] | bind("\($name)/\(.name)"; .mountPath; if .readOnly then "ro" else "rw" end)]
| .mounts += [bind("hosts"; "/etc/hosts"; "ro")]
| (.linux.namespaces[] | select(.type == "network")).path = "/run/netns/\($name)"

# The controllers of StatefulSets and of disruption budgets are real. No container runs: this script reports each pod's state, as a kubelet
# does. The files upgrade.sh, hold.sh and release.sh in the working directory are the manual's.
. "$SOURCE/internal/tools/release/releasetest/testdata/common.sh"

chart=./warder_${VERSION}_chart.tgz
get() { kubectl get -n warder -o json "$1" | jq -r "$2"; }
upgrade() { helm upgrade "$1" "$chart" -n warder --reuse-values "${@:2}"; }
evict() { echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'"$1"'"}}' |
  kubectl create --raw "/api/v1/namespaces/warder/pods/$1/eviction" -f -; }

# report POD True|False says that a pod runs, and whether it is ready.
report() {
  eventually kubectl patch -n warder pod "$1" --subresource status --patch \
    '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "'"$2"'", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}'
}
healthy() { eventually prints "^$1$" get pdb/warder '.metadata.generation as $g | .status | select(.observedGeneration == $g).currentHealthy'; }
observed() { eventually prints true get statefulset/warder '.status.observedGeneration == .metadata.generation'; }
releases() { prints "^$*$" get pods '[.items[] | select(.metadata.generateName == "warder-").spec.containers[0].image | sub(".*:"; "")] | join(" ")'; }
refused() { : >upgrade.log && eventually grep -q 'disruption budget' upgrade.log; }

trap 'set +e; jobs -p | xargs -r kill; cat upgrade.log' EXIT
git -c safe.directory='*' -C "$SOURCE" archive 0b3aca35 deploy/helm | tar -x # release 0.5.0
sed -i /upgradeHooks/d values.yaml # TestHelmHooks has them
helm package "$SOURCE/deploy/helm"
mv warder-*.tgz "$chart"
kubectl create namespace warder
kubectl label namespace warder pod-security.kubernetes.io/enforce=restricted

# With one pod down, the upgrade replaces that one, and then waits.
helm install warder deploy/helm -n warder --values values.yaml
report warder-0 False
report warder-1 True
report warder-2 True
healthy 2
upgrade warder >notes
observed
releases 0.5.0 0.5.0 0.5.0
grep -q 'ONCE MORE' notes
upgrade warder >notes
observed
releases 0.5.0 0.5.0 0.5.0
fails '^$' grep -vFxf <(sed 's/^  //' notes) <(tail -n +2 upgrade.sh)
fails 'only 2 of 3' upgrade warder --set updateStrategy=RollingUpdate
bash -e upgrade.sh &>>upgrade.log &
eventually releases "$VERSION" 0.5.0 0.5.0
refused
releases "$VERSION" 0.5.0 0.5.0

# It also waits if a pod fails on the way.
report warder-0 True
eventually releases "$VERSION" "$VERSION" 0.5.0
report warder-0 False
report warder-1 True
refused
releases "$VERSION" "$VERSION" 0.5.0
report warder-0 True
eventually releases "$VERSION" "$VERSION" "$VERSION"
report warder-2 True
wait $!

# The repair's container holds only the named pod, and has its data.
. ./hold.sh
eventually prints '^/var/lib/warder$' get pod/warder-2 '.spec.initContainers[0].volumeMounts[] | select(.name == "data").mountPath'
hold=$(get pod/warder-2 '.spec.initContainers[0].command[2]')
POD_NAME=warder-1 sh -c "$hold"
fails 'sending signal' env POD_NAME=warder-2 timeout --verbose 2 sh -c "$hold"
. ./release.sh
eventually prints '^null$' get pod/warder-2 .spec.initContainers
healthy 2

# As before the set-up, no pod is ready. A drain can evict them.
for pod in warder-{0,1,2}; do report "$pod" False; done
healthy 0
evict warder-1

# Whoever accepts the risk lets the controller replace the pods, and can go back.
for pod in warder-{0,1,2}; do report "$pod" True; done
eventually prints '^3$' get statefulset/warder .status.readyReplicas
upgrade warder --set updateStrategy=RollingUpdate,image.tag=next
eventually releases "$VERSION" "$VERSION" next
upgrade warder --set updateStrategy=OnDelete

# Helm 3 patches on the client's side. Reused values have no user, so the pods keep theirs.
helm install old deploy/helm -n warder --values values.yaml --server-side=false
for _ in 1 2; do upgrade old --server-side=false; done
prints '^OnDelete 65532 65532$' get statefulset/old '.spec | [.updateStrategy.type, .template.spec.securityContext["runAsUser", "fsGroup"]] | join(" ")'

# OpenShift chooses the user and the groups.
helm install openshift "$chart" -n warder --values values.yaml \
  --set podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null
eventually prints '^fsGroupChangePolicy runAsNonRoot seccompProfile$' get pod/openshift-0 '.spec.securityContext | keys | join(" ")'

# The manifest without Helm can be applied over that of 0.5.0.
git -c safe.directory='*' -C "$SOURCE" show 0b3aca35:deploy/kubernetes/warder.yaml | kubectl apply -f -
grep -o 'kubectl patch .*' "$SOURCE/deploy/kubernetes/warder.yaml" | bash -e
kubectl apply -f "$SOURCE/deploy/kubernetes/warder.yaml"
prints OnDelete kubectl get statefulset warder -o 'jsonpath={.spec.updateStrategy.type}'

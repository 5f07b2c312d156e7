import type { ManualStep } from '../../../core/ports';

/* Templates of kubectl for the summary. YAML reads what `%q` prints. */

const listOf = (
  field: 'logs' | 'dumps',
) => `{{range $at, $d := .s.data.${field}}}{{if $d.database}}{{if not $d.database.hasFiles}}{{range $.s.data.incremental.contents}}
  {{- if eq .id (printf "dump/%s/%s/%s" $d.namespace $d.workload $d.name)}}
  {{- println "${field}" $at $d.namespace $d.database.place .id .repository .snapshot .path}}{{end}}{{end}}{{end}}{{end}}{{end}}`;

/** The script is in an annotation, because Kubernetes would replace variables in a command. */
const POD = `{{with index .s.data.'$field' '$at'}}{{$d := .database}}apiVersion: v1
kind: Pod
metadata: {generateName: load-, annotations: {script: {{printf "%q" $d.loadScript}} } }
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  imagePullSecrets: [{{range .pod.pullSecrets}} {name: {{printf "%q" .}} },{{end}}]
  securityContext: {runAsUser: {{$d.uid}}, runAsGroup: {{$d.gid}}, runAsNonRoot: {{ne $d.uid 0}},
    {{with .pod.user.fsGroup}}fsGroup: {{.}},{{end}} seccompProfile: {type: RuntimeDefault} }
  volumes: [{name: data, persistentVolumeClaim: {claimName: "'$claim'"} }]
  containers:
  - {name: load, image: {{printf "%q" $d.image.name}}, command: [sleep, "2000000"],
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} },
    volumeMounts: [{name: data, mountPath: {{printf "%q" $d.mount.target}}, subPath: {{printf "%q" $d.mount.path}} }],
    env: [{name: FOLDER, value: {{printf "%q" $d.folder}} },
      {name: SCRIPT, valueFrom: {fieldRef: {fieldPath: "metadata.annotations[\\u0027script\\u0027]"} } }] }{{end}}`;

/** @param kubectl the command with its context */
export function databaseStep(plain: string, kubectl: string): ManualStep {
  return {
    title: 'Load the databases into the claims that you have created',
    commands: `(
set -o pipefail; : "\${context:?}" "\${namespace:?}"; failed=0
k() { ${kubectl} "$@"; }
render() {
  { echo '{"apiVersion":"v1","kind":"Summary","s":'; tar -xzOf ${plain} summary.json; echo '}'; } |
    k patch --local --type merge -p '{}' -f - -o go-template="$1"
}
list=$(render '${listOf('logs')}${listOf('dumps')}') && dump=$(mktemp "$PWD/dump.XXXXXX") && trap 'rm -f "$dump"' EXIT || exit
while read -r field at in place id repository snapshot path <&3; do
  [[ $id && $in == $namespace ]] || continue
  claim=\${place##*/} pod=
  k get -n "$in" "pvc/$claim" -o name && open_repository "$repository" &&
    restic --no-lock dump "$snapshot" "$path" >"$dump" && pod=$(render '${POD}' | k create -n "$in" -o name -f -) &&
    k wait -n "$in" --for condition=Ready --timeout 10m "$pod" &&
    k exec -i -n "$in" "$pod" -- env "REPLACE=$REPLACE" sh -c 'mkdir -p "$FOLDER" && sh -c "$SCRIPT"' <"$dump" || { echo "Not loaded: $id"; failed=1; }
  [[ -z $pod ]] || k delete -n "$in" "$pod"
done 3<<<"$list"
exit $failed
)`,
    note: 'PostgreSQL needs its log besides its files, and some databases come back from a dump. Copy the files first. Nothing may run on these claims yet. A claim that has the files of a server is kept, so skip a claim whose disk is not lost. If an image needs a pull secret, create that first.',
  };
}

/* The commands of the recovery sheet for volumes and dumps. They rely on the indentation of the summary. */
import type { ManualStep } from '../../../core/ports';

/** restic does not set the owner and mode of its target, so it restores the folder above each content. */
export function dataStep(plain: string): ManualStep {
  return {
    title: 'If you need the volumes and dumps, write them to a new folder',
    commands: `(
set -o pipefail; : "\${namespace:?}"; failed=0
list=$(tar -xzOf ${plain} summary.json | sed -nE 's/^ {10}"(id|repository|snapshot|path)": "(.*)",$/\\2/p') &&
  to=$(mktemp -d "$PWD/data.XXXXXX") || exit
while { read -r id && read -r repository && read -r snapshot && read -r path; } <&3; do
  [[ \${id#*/} == $namespace/* ]] || continue
  open_repository "$repository" && restic --no-lock restore --sparse "$snapshot:\${path%/*}/" --target "$to/$id" &&
    echo "Written: $to/$id/\${path##*/}" || { echo "Not restored: $id"; failed=1; }
done 3<<<"$list"
[[ $(ls "$to") ]] || echo 'No volume or dump was written.'
exit $failed
)`,
    note: "If a claim's disk is lost, create a claim with the same name now, and copy the files to its disk with their owners. The later steps keep that claim. Load a dump of your own command when its database runs, with the command in the pod's annotation `cluster-backup.load`. Then delete the folder, which is not encrypted.",
  };
}

/** Runs in the unpacked backup, before any object is created: an operator can start pods for a custom resource too. */
export const CONFIRM_CLAIMS = `if sed -nE 's/^ {10}"id": "(.*)",$/\\1/p' summary.json | grep "^volume/\${namespace/\\*/.*}/"; then
  echo 'This step does not fill these claims. Their workloads start on the disks as they are, also on empty ones.'
  read -rp 'Type yes if the disks have their files: ' answer
  [[ $answer == yes ]] || { echo 'Nothing was created. Fill the claims first, or restore with Cluster Backup.' >&2; exit 1; }
fi`;

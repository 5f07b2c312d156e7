import type { UnpackRequest } from '../../../../core/ports';
import { pathTest, runScript } from '../../../../restic/read/inPlace/helperFiles';
import { StepError } from '../../cluster/waitFor';
import type { Helper } from '../../data/helper/helperPool';

/**
 * Goes by the modes, because the plan's mount is read-only. An empty folder can be deleted whoever owns it, and the
 * kubelet may open the top folder to a writer.
 *
 * @throws StepError if the helper could not replace the files in a folder
 */
export async function assertNoForeignFolder(
  { shell, isRoot }: Helper,
  { path, include, exclude = [] }: UnpackRequest,
  signal: AbortSignal,
): Promise<void> {
  if (isRoot) return;
  const selected = include ? `\\( ${pathTest(include)} -o ${pathTest(include, '/*')} \\)` : '';
  const script = `export LC_ALL=C; cd "$1" || exit
set --; for group in $(id -G); do set -- "$@" ! \\( -group $group -perm -070 \\); done
find . ${pathTest(exclude)} -prune -o -type d ! -path . ${selected} ! -user $(id -u) ! -perm -007 "$@" ! -empty -print 2>/dev/null | head -n 1 >&2`;
  const found = await runScript(
    shell,
    { purpose: 'list the folders', script, args: [path] },
    signal,
  );
  if (found === '') return;
  throw new StepError(
    `The folder ${found} belongs to another user, and the helper may not run as root. Give the folder to the pod's user, or allow root in this namespace.`,
  );
}

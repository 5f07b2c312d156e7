import type { UnpackRequest } from '../../../../core/ports';
import {
  pathTest,
  runScript,
  scriptWithExpression,
} from '../../../../restic/read/inPlace/helperFiles';
import { StepError } from '../../cluster/waitFor';
import type { Helper } from '../../data/helper/helperPool';
import findForeignFolder from './findForeignFolder.sh';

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
  const expression = `${pathTest(exclude)} -prune -o -type d ! -path . ${selected}`;
  const script = scriptWithExpression(findForeignFolder, expression);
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

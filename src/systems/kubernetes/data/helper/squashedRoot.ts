import { runScript } from './exec';
import { MOUNT } from './helperPod';
import type { Helper } from './helperPool';

/** The storage gives root no special rights. `withHelper` then repeats the work as the user of the claim. */
export class SquashedRoot extends Error {}

/** Whether that explains a problem of the helper. */
export const isSquashed = ({ mayBeSquashed }: Helper, problem: string): boolean =>
  mayBeSquashed && /permission denied|not permitted/i.test(problem);

/** It tries that with a folder, which does not count as data if a crash leaves it. @throws SquashedRoot */
export async function assertSetsOwners(helper: Helper, signal: AbortSignal): Promise<void> {
  if (!helper.mayBeSquashed) return;
  const script = 'mkdir -p "$0" && chown 1:1 "$0"; rmdir "$0" 2>/dev/null';
  const { errors } = await runScript(helper.shell, [script, `${MOUNT}/.cluster-backup`], signal);
  if (isSquashed(helper, errors)) throw new SquashedRoot(errors);
}

/** What to do about the files that a helper could not read. */
export function unreadAdvice({ isRoot, mayBeSquashed, hasSELinux }: Helper): string {
  if (hasSELinux)
    return 'On nodes with SELinux, give the pod a fixed seLinuxOptions.level, which the helper then shares. See docs/kubernetes-volumes.md.';
  if (mayBeSquashed)
    return 'If the storage squashes root, set runAsUser in "claims.pod" to the owner of the files.';
  return isRoot
    ? 'Check the disk.'
    : 'Pod Security, another policy or the storage refuses a helper as root. Allow the level "baseline", or set runAsUser of the pod or of "claims.pod" to the owner of the files.';
}

import { errorTable } from '../../../../core/errors';

/** Errors of the file with a restore's patches. */
export const patchErrors = errorTable('patch', {
  /** The file, or one that it names, is missing, unreadable or too large. */
  badFile: { category: 'usage', next: 'Check the path and the permissions of the file.' },
  /** The file is neither a kustomization with patches, images or replicas, nor a strategic merge patch. */
  invalid: { category: 'usage', next: 'Correct the file as docs/kubernetes-restore.md shows.' },
});

/** Why a patch does not apply to an object. It quotes no value, because patches can contain secrets. */
export class PatchProblem extends Error {}

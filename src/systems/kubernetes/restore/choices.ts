import { coreErrors } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model';
import { parsePath } from '../objects/paths';
import { JOBS_ANSWER } from './resources/jobs';
import { VOLUMES_ANSWER } from './resources/volumes';

const NAMESPACE_NAME = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/;
const RENAME_ADVICE = 'Rename a namespace instead, such as namespace/shop=copy.';

const ANSWERS = [
  [JOBS_ANSWER, ['suspend', 'run']],
  [VOLUMES_ANSWER, ['old', 'new']],
] as const;

/** Refuses choices that would have no effect, because the user would believe that they had one. */
export function assertValidChoices({ conflict, conflicts = {}, answers }: RestoreChoices): void {
  if ([conflict, ...Object.values(conflicts)].includes('rename')) {
    throw coreErrors.unsupported({
      message: "Single Kubernetes objects can't be renamed.",
      next: RENAME_ADVICE,
    });
  }
  for (const [key, values] of ANSWERS) {
    const given = answers?.[key];
    if (given === undefined || values.some((value) => value === given)) continue;
    throw coreErrors.unsupported({
      message: `"${given}" is not an answer to the question "${key}".`,
      next: `Use ${values.join(' or ')}.`,
    });
  }
}

/** The new names of namespaces, by their names in the backup. */
export function newNamespaces({ rename = {} }: RestoreChoices): Map<string, string> {
  const names = new Map<string, string>();
  for (const [id, to] of Object.entries(rename)) {
    const { resource, namespace, name } = parsePath(id.replace(/^([a-z]+):/, '$1/')) ?? {};
    const from = resource === 'namespaces' ? name : resource === undefined ? namespace : undefined;
    if (from === undefined) {
      throw coreErrors.unsupported({ message: `${id} can't be renamed.`, next: RENAME_ADVICE });
    }
    if (!NAMESPACE_NAME.test(to)) {
      throw coreErrors.unsupported({
        message: `"${to}" is not a valid name for a namespace.`,
        next: 'Use up to 63 lower-case letters, digits and "-", with no "-" at the start or the end.',
      });
    }
    names.set(from, to);
  }
  return names;
}

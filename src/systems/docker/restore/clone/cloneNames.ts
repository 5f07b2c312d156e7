import { createHash } from 'node:crypto';
import { coreErrors } from '../../../../core/errors';
import type { RestoreChoices } from '../../../../core/model/model';
import { newNameProblem } from '../../../../core/model/restoreChoices';
import type { Definition, DefinitionKind } from '../../archive/layout';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';

const STACK_PATH = 'stack/';

/** The names of a stack's clone. They depend only on the backup, so each run finds the same clone. */
export class CloneNames {
  constructor(
    readonly from: string,
    readonly to: string,
    private readonly saved: readonly Definition[],
  ) {}

  /** @param name that of a volume may be a template */
  of(kind: DefinitionKind, name: string): string {
    const { from, to } = this;
    // The original may still have this volume.
    if (kind === 'volume' && isUnnamedVolume(name))
      return createHash('sha256').update(`${to}/${name}`).digest('hex');
    if (name.startsWith(`${from}_`)) return to + name.slice(from.length);
    const hasNamesake = this.saved.some(
      (other) => other.kind === kind && other.name === `${from}_${name}`,
    );
    return hasNamesake ? `${to}_external_${name}` : `${to}_${name}`;
  }
}

/**
 * Returns the names for the stack that the user has renamed, if there is one in the backup.
 *
 * @throws `core.unsupported`
 */
export function requestedClone(
  { rename = {} }: RestoreChoices,
  saved: readonly Definition[],
): CloneNames | undefined {
  const [names, another] = Object.entries(rename)
    .filter(([path]) => path.startsWith(STACK_PATH))
    .map(([path, to]) => new CloneNames(path.slice(STACK_PATH.length), to, saved))
    .filter(({ from }) => saved.some(({ stack }) => stack === from));
  if (names === undefined) return undefined;
  const { from, to } = names;
  if (another !== undefined)
    throw coreErrors.unsupported({
      message: 'A restore can rename only one stack.',
      next: `Restore ${from} and ${another.from} one after the other.`,
    });
  if (!saved.some(({ kind, stack }) => kind === 'service' && stack === from))
    throw coreErrors.unsupported({
      message: `"${from}" has no Swarm services. A Compose project can't be renamed as a whole.`,
      next: 'Rename single objects, such as its volumes, or restore it to another machine.',
    });
  const problem = newNameProblem(from, to);
  if (problem !== undefined)
    throw coreErrors.unsupported({
      message: `The stack ${from} can't be restored as "${to}".`,
      next: problem,
    });
  return names;
}

import { toErrorInfo } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import { truncatedListText } from '../../../text/figures';
import type { WriteOutcome } from '../../shared/objects/steps';
import { WriteAttempts } from '../../shared/objects/outcomes';
import { CLAIMS_OF_NEW_JOB } from '../needs';
import type { Access, NomadObject } from './object';

/** Writes and deletes objects for a restore and for an undo. It sends nothing more once Nomad is unreachable. */
export class ObjectWriter {
  readonly #writes = new WriteAttempts();

  constructor(private readonly access: Access) {}

  /** Writes an object if it still has the planned index, and compares the result with the backup. */
  async write(path: string, object: NomadObject, index: number): Promise<WriteOutcome> {
    const outcome = await this.#writes.attempt(path, () => object.write(this.access, index));
    if (outcome.message !== undefined && object.mask)
      outcome.message = object.mask(outcome.message);
    if (outcome.result !== 'done') return outcome;
    return { ...outcome, ...defined(await this.#compare(object, index === 0)) };
  }

  delete(path: string, object: NomadObject): Promise<WriteOutcome> {
    return this.#writes.attempt(path, () => object.delete(this.access));
  }

  async #compare(object: NomadObject, isNew: boolean) {
    const warning = isNew && object.hasStickyVolumes ? CLAIMS_OF_NEW_JOB : undefined;
    try {
      const { index, differences, unplaced = [] } = await object.compare(this.access, true);
      if (index === 0) return { difference: 'It was written, but no longer exists.' };
      const all = [...differences, ...(object.missingParts?.() ?? [])];
      const difference =
        all.length === 0 ? undefined : `It differs from the backup: ${truncatedListText(all)}.`;
      return { warning, difference, problem: unplaced.join(' ') || undefined };
    } catch (error) {
      const difference = `It was written, but not compared with the backup. ${toErrorInfo(error).message}`;
      return { warning, difference };
    }
  }
}

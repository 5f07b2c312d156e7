import type { AnyRestorePlan } from '../../core/model/plan';
import { selectorPath } from '../../core/model/restoreChoices';
import { withoutClusterReads } from '../../flows/restore/confirmAndRestore';
import { loadedPart } from '../../sheets/tableActions';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { Replan } from './planSession';
import type { ShownRestore } from './runRestore';

/** Returns the function with which a page plans its restore again. */
export function replanner(
  services: Services,
  { entry, target, askKey }: Pick<ShownRestore, 'entry' | 'target' | 'askKey'>,
): Replan<AnyRestorePlan> {
  return ({ known, isOutdated, ...options }, signal) => {
    const params = {
      ...target,
      ...options,
      known: isOutdated ? withoutClusterReads(known) : known,
    };
    if (!options.choices.only?.some((selector) => loadedPart(known, selectorPath(selector))))
      return services.machines.of(entry).call('planRestore', params, { signal, askKey });
    // Reading and comparing rows can take minutes.
    const abort = new AbortController();
    signal.addEventListener('abort', () => abort.abort());
    const title = `Plan the restore of ${known.cluster}`;
    return runOperation(services, entry, title, 'planRestore', params, { abort, askKey });
  };
}

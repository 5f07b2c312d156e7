import { unlessCancelled } from '../../core/errors';
import type { PlanLine } from '../../core/plan';
import { warning, info, applying } from '../../core/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../core/ports';
import type { UpsunApi } from './api';
import type { UpsunConnections } from './connection';
import { described, environmentOf, readOffering, shownOf, lacksOffer } from './environments';
import { stateLine } from './lines';
import { forecast, quotaLine } from './quota';
import type { Environment, Kept } from './wire';

export const CONSISTENT = 'consistent';

/**
 * What a backup would do: which environment, what stops, and which older backup goes for it.
 *
 * @throws `upsun.unknownEnvironment`, what the API says
 */
export async function planUpsunBackup(
  upsun: UpsunConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupPlan> {
  const { signal } = context;
  const api = await upsun.api();
  const kept = keptIn(api, signal);
  // Waited for later: until then its failure is not lost, only not told.
  kept.catch(() => undefined);
  const all = await api.environments(signal);
  const listed = environmentOf(all, request.on, upsun.connection.environments);
  const { id, type } = listed;
  const unknown = `It is not known whether an older backup of ${id} will be deleted`;
  const [environment, quota] = await Promise.all([
    lacksOffer(listed) ? readOffering(api, id, signal) : listed,
    api.backups(id, signal).then(
      async (backups) => quotaLine(forecast(backups, await kept, type), id),
      unlessCancelled((why) =>
        warning('upsun.limitUnknown', unknown, `Its backups could not be listed: ${why}`),
      ),
    ),
  ]);
  const { shown } = shownOf(all, upsun.connection.environments);
  return {
    items: applying(
      stateLine(environment, request.answers, 'backed up'),
      modeLine(request.mode, environment),
      quota,
      info(
        'upsun.staysThere',
        'The backup is stored on the platform and can’t be downloaded',
        // As users found (platformsh/platformsh-docs#3529).
        `It contains the code and data of ${environment.id}. It is deleted with the environment, or earlier if it expires, somebody deletes it or a newer backup replaces it.`,
      ),
    ),
    on: environment.id,
    candidates: shown.map((each) => ({ name: each.id, description: described(each) })),
  };
}

/** The settings; undefined where they can't be read, which is told as a limit that is not known. */
export function keptIn(api: UpsunApi, signal: AbortSignal): Promise<Kept | undefined> {
  return api.readKept(signal).catch(unlessCancelled(() => undefined));
}

/** What the site sees of it. */
export function modeLine(mode: string, { id }: Pick<Environment, 'id'>): PlanLine {
  return mode === CONSISTENT
    ? warning(
        'upsun.paused',
        `The site of ${id} is paused for 15 to 30 seconds`,
        'Requests wait during that time, and none is lost. Mode "live" does not pause the site.',
      )
    : info(
        'upsun.live',
        `The site of ${id} is not paused`,
        'Files written during the backup may be incomplete, and services may not be from the same moment.',
      );
}

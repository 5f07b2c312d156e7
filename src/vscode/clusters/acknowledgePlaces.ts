import { newestInventoried } from '../../core/protection/lastGood';
import { canBeNormal } from '../../core/protection/normalLosses';
import { canAcknowledge, type Protection } from '../../core/protection/protection';
import { acknowledgeConsequence, entryKey } from '../../sheets/protection';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { fitSummaryDialog } from '../ui/messages/dialog';

const ONCE = 'Acknowledge';
const ALWAYS = 'Always Acknowledge';

/** Returns the places of a cluster whose state can be acknowledged. */
function placesToAcknowledge(
  { policyStatus }: Pick<Services, 'policyStatus'>,
  entry: ClusterEntry,
): Protection[] {
  return (policyStatus.of(entry).verdict?.protection ?? []).filter(canAcknowledge);
}

/** Asks whether the state of these places is intended, and records that. @param keys see `entryKey` */
export async function acknowledgePlaces(
  services: Services,
  entry: ClusterEntry,
  keys: readonly string[],
): Promise<void> {
  const chosen = placesToAcknowledge(services, entry).filter((place) =>
    keys.includes(entryKey(place)),
  );
  const backupId = newestInventoried(entry.backups)?.id;
  if (chosen.length === 0 || backupId === undefined) return;
  const mayRecur = chosen.some(({ cause }) => canBeNormal(cause));
  const answer = await services.ui.decide({
    ...fitSummaryDialog(
      'Is this intended?',
      [[...new Set(chosen.map(({ id }) => id))].join(', ')],
      [acknowledgeConsequence(chosen)],
      [mayRecur && `With "${ALWAYS}", it is not reported again, and the last such backup is kept.`],
    ),
    buttons: mayRecur ? [ONCE, ALWAYS] : [ONCE],
  });
  const { name: cluster, backupFolder } = entry.config;
  await services.store.refreshAfter(
    entry,
    services.machines.of(entry).call('acknowledgePlaces', {
      backupFolder,
      cluster,
      backupId,
      places: chosen.map(({ id, cause = '' }) => ({ id, cause })),
      how: answer === ALWAYS ? 'always' : 'once',
    }),
  );
}

import { newestInventoried } from '../../core/protection/lastGood';
import { canAcknowledge, type Protection } from '../../core/protection/protection';
import { acknowledgeConsequence } from '../../sheets/protection';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

const ONCE = 'Acknowledge';
const ALWAYS = 'Acknowledge Permanently';

/** Returns the places of a cluster whose state can be acknowledged. */
function placesToAcknowledge(
  { policyStatus }: Pick<Services, 'policyStatus'>,
  entry: ClusterEntry,
): Protection[] {
  return (policyStatus.of(entry).verdict?.protection ?? []).filter(canAcknowledge);
}

/** Asks whether the state of these places is intended, and records that. */
export async function acknowledgePlaces(
  services: Services,
  entry: ClusterEntry,
  ids: readonly string[],
): Promise<void> {
  const chosen = placesToAcknowledge(services, entry).filter(({ id }) => ids.includes(id));
  const backupId = newestInventoried(entry.backups)?.id;
  if (chosen.length === 0 || backupId === undefined) return;
  const isEmptied = chosen.some(({ cause }) => cause === 'emptied');
  const answer = await services.ui.decide({
    message: 'Is this intended?',
    detail: [
      ids.join(', '),
      acknowledgeConsequence(chosen),
      ...(isEmptied ? [`"${ALWAYS}" also accepts that it is emptied again.`] : []),
    ].join('\n'),
    buttons: isEmptied ? [ONCE, ALWAYS] : [ONCE],
  });
  if (answer === undefined) return;
  const { name: cluster, backupFolder } = entry.config;
  await services.store.refreshAfter(
    services.client.call('acknowledgePlaces', {
      backupFolder,
      cluster,
      backupId,
      places: chosen.map(({ id, cause = '' }) => ({ id, cause })),
      how: answer === ALWAYS ? 'always' : 'once',
    }),
  );
}

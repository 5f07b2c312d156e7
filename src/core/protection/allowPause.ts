import * as z from 'zod';
import { listText, truncatedListText } from '../../text/figures';
import type { PolicyBackup } from '../backups/policyBackup';
import type { SystemDefinition } from '../ports';
import { newestInventoried } from './lastGood';
import { matchesWildcard } from './selection';
import { areDumpsOn, withDumpsOn } from '../config/databases';
import { editConfig } from '../config/edit';
import type { ClusterConfig } from '../config/parse';
import { clusterSchema } from '../config/schema';

type Cluster = Pick<ClusterConfig, 'name' | 'connection'>;

/** What allowing the short pause changes in a cluster's entry. */
interface PauseChange {
  isNeeded: boolean;
  /** Sentences that say what is paused or stopped from then on. */
  effects: string[];
  /** A sentence that names the places which the last backup would have paused, if any. */
  affected: string[];
  /** Changes the text of the configuration. */
  apply: (text: string) => string;
}

const stoppedClaimsSchema = z.object({ claims: z.object({ stop: z.array(z.string()) }) });

export function isPauseOn({ connection }: Pick<Cluster, 'connection'>): boolean {
  return connection['pause'] === true;
}

/** What to tell about a new cluster, which has the pause. */
export function newPauseText(system: SystemDefinition): string {
  return `${pauseText(system)} To prevent that, set "pause": false.`;
}

export function pauseText(system: SystemDefinition): string {
  return hasClaims(system)
    ? 'Backups briefly block the writes of MySQL, MariaDB and MongoDB.'
    : 'Backups briefly pause databases such as MySQL, and containers that rewrite their files.';
}

/** @param backups the newest says which places need the pause */
export function planPause(
  config: Cluster,
  system: SystemDefinition,
  backups: readonly PolicyBackup[],
): PauseChange {
  const { lacking = [], acknowledged = [] } = newestInventoried(backups)?.inventory ?? {};
  const waiting = lacking.filter(({ needsPause }) => needsPause);
  // A pod can't be paused, so a store without a lock of its own has to stop.
  const stores = hasClaims(system) ? waiting.filter(({ cause }) => cause === 'rewritten') : [];
  const paused = new Set(waiting.flatMap((lack) => (stores.includes(lack) ? [] : lack.id)));
  const stopped = stoppedClaimsSchema.safeParse(config.connection).data?.claims.stop ?? [];
  const claims = stores
    .filter((lack) => !acknowledged.some(({ id, cause }) => id === lack.id && cause === lack.cause))
    .map(({ id }) => id.slice(id.indexOf('/') + 1))
    .filter((claim) => !stopped.some((pattern) => matchesWildcard(pattern, claim)));
  const effects = [pauseText(system)];
  if (claims.length > 0)
    effects.unshift(
      `The workloads that use ${listText(claims)} stop briefly in each backup ("claims.stop").`,
    );
  const entry = ['clusters', config.name];
  return {
    isNeeded: !areDumpsOn(config) || !isPauseOn(config) || claims.length > 0,
    effects,
    affected: paused.size > 0 ? [`Needed for ${truncatedListText([...paused], 3)}.`] : [],
    apply: (text) =>
      claims.reduce(
        (edited, claim, at) =>
          editConfig(edited, [...entry, 'claims', 'stop', stopped.length + at], claim),
        editConfig(withDumpsOn(text, config), [...entry, 'pause'], true),
      ),
  };
}

function hasClaims(system: SystemDefinition): boolean {
  return 'claims' in clusterSchema(system).shape;
}

import type { DatabaseState } from '../../../core/model/inventory';
import { databaseInventory } from '../../../databases/backup/databaseInventory';
import { type DatabasesField, serverSettingsOf } from '../../../databases/field';
import { SQLITE, STORE } from '../../../databases/files/noticedDatabases';
import { type StoredData, volumeId } from '../archive/storedData';
import { databaseKeysOf, dumpsOf } from '../data/dumps';
import type { KubernetesObject } from '../objects/object';
import { claimsOf, hasEnded, lastingNameOf, containersOf } from '../objects/pods';
import type { Settings } from '../settings';
import { claimMountsOf } from './claimMounts';
import { hasFailed, mountsOf } from '../objects/containers';

/** What a backup has learned about its databases. */
export type SeenDatabases = Pick<
  Parameters<typeof databaseInventory>[0],
  'noticed' | 'servers' | 'unasked'
>;

/** If several pods use a claim, the first of these counts. */
const PRECEDENCE = ['ownDump', 'declined', 'live', 'quiet'] as const;

const LIVE_SQLITE =
  'SQLite is copied safely only if its container has sqlite3 or Python, a program has the file open, and its name has no space or special character. Of each container, only the files in one folder are copied.';

const NOT_STILL =
  'Its files could not be kept still while they were read. To stop its workload briefly instead, add the claim to "claims.stop".';

/** Tells how the database files in each claim were read, by the pods that use the claim. */
export class DatabaseStates {
  readonly #states = new Map<string, Set<DatabaseState>>();
  /** The claims of the containers that have failed. */
  readonly #failed = new Set<string>();

  note(pod: KubernetesObject, field: DatabasesField): void {
    if (hasEnded(pod)) return;
    const { namespace = '' } = pod.metadata;
    const keys = databaseKeysOf({ namespace, workload: lastingNameOf(pod) });
    const isDeclined = Boolean(field) && serverSettingsOf(field, keys) === undefined;
    const ofWriter = isDeclined ? 'declined' : 'live';
    for (const container of containersOf(pod).filter((one) => hasFailed(pod, one)))
      for (const { claim } of mountsOf(pod, container, pod.metadata.name))
        if (claim !== undefined && !isDeclined) this.#failed.add(volumeId({ namespace, claim }));
    const written = claimMountsOf(pod).map(({ id }) => id);
    for (const id of claimsOf(pod).map((claim) => volumeId({ namespace, claim }))) {
      const state = dumpsOf(pod).length > 0 ? 'ownDump' : written.includes(id) ? ofWriter : 'quiet';
      this.#states.set(id, new Set(this.#states.get(id)).add(state));
    }
  }

  finish(
    data: StoredData | undefined,
    seen: SeenDatabases,
    { databases: field, pause }: Partial<Settings>,
  ) {
    const inUse = data?.volumes.filter(({ wasInUse }) => wasInUse).map(volumeId);
    return databaseInventory({
      ...seen,
      areDumpsOn: Boolean(field),
      readingOf: ({ place, title }, server) => ({
        state: inUse?.includes(place)
          ? (PRECEDENCE.find((one) => this.#states.get(place)?.has(one)) ?? 'live')
          : 'quiet',
        problem:
          title === SQLITE
            ? LIVE_SQLITE
            : server?.needsPause && (pause || !server.type.hasLock)
              ? NOT_STILL
              : undefined,
        needsPause: server ? !pause && server.type.hasLock === true : title === STORE,
        hasCrashed: this.#failed.has(place),
      }),
    });
  }
}

import { assertContentCount } from '../../../core/incremental/contentCount';
import type { BackupRequest, RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { markedPlaces } from '../../../core/model/restoreRecord';
import type { KubernetesObject } from '../objects/object';
import type { ObjectRef } from '../objects/paths';
import type { Gap, Selection } from '../archive/layout';
import { passes } from '../archive/selection';
import type { KubernetesConnections } from '../connections';
import { CLAIMS } from '../objects/known';
import type { Settings } from '../settings';
import { DataRun } from '../data/dataRun';
import { hasEnded, PODS } from '../objects/pods';
import { dumpId, loadsOf, type StoredData, volumeId } from '../archive/storedData';
import { claimNameOf } from '../data/site/claimUsers';
import { wantsData } from '../data/chosenClaims';
import { DataBackup } from './dataBackup';
import { findDatabases } from './findDatabases';
import type { SeenDatabases } from './databaseStates';
import { type Dump, dumpsOf } from '../data/dumps';
import { isHalfFilled } from '../objects/marks';

/** The notes are in the manifest, whose size is limited. */
const MAX_NOTES = 100;

/** A safety backup has exactly the data that its restore replaces, whatever the settings say. */
export function savesData({ incremental }: Settings, { purpose, scope }: BackupRequest): boolean {
  if (purpose === undefined) return Boolean(incremental);
  return scope?.writes?.overwritten.some((path) => /^(volume|dump)\//.test(path)) === true;
}

/** A safety backup reads the files after a stop, and a comparison runs no command. */
function findsDatabases({ databases }: Settings, { purpose }: BackupRequest): boolean {
  return Boolean(databases) && purpose === undefined;
}

/** Collects the claims and dumps among a backup's objects, and then saves them, or names them as missing. */
export class WantedData {
  /** These are set by `save`. */
  data: StoredData | undefined;
  failed: string[] = [];
  halfRestored: string[] = [];
  databases: SeenDatabases = { noticed: [], servers: [], unasked: [] };
  /** As in `DataBackup`. */
  missingPaths = new Map<string, string[]>();
  unchecked: string[] = [];
  readonly notes: string[] = [];
  readonly #claims: KubernetesObject[] = [];
  readonly #dumps = new Map<string, Dump>();

  constructor(
    private readonly connections: KubernetesConnections,
    private readonly request: BackupRequest,
  ) {}

  note({ resource, namespace = '', name }: ObjectRef, object: KubernetesObject): void {
    const { purpose, scope } = this.request;
    const isWanted = (id: string, usually: boolean) =>
      purpose === undefined ? usually : scope?.writes?.overwritten.includes(id);
    if (
      resource === CLAIMS &&
      isWanted(volumeId({ namespace, claim: name }), wantsData(this.connections.settings, object))
    )
      this.#claims.push(object);
    if (resource !== PODS.id || hasEnded(object)) return;
    for (const dump of dumpsOf(object))
      if (isWanted(dumpId(dump), true)) this.#dumps.set(dumpId(dump), dump);
  }

  async save({ resources }: Selection, context: RunContext): Promise<Gap[]> {
    const { connections, request } = this;
    if (request.repositories === undefined || !savesData(connections.settings, request)) {
      const unmade = {
        reason: 'dataFailed',
        detail: 'Dumps need incremental backups.',
        next: 'Set "incremental".',
      } as const;
      return [
        ...this.#claims.map(({ metadata: { namespace, name } }): Gap => ({
          reason: 'claimData',
          resource: CLAIMS,
          namespace,
          name,
        })),
        ...[...this.#dumps.keys()].map((resource) => ({ ...unmade, resource })),
      ];
    }
    const run = await DataRun.open(connections, context);
    const annotated = [...this.#dumps.values()];
    const { servers, unasked } = findsDatabases(connections.settings, request)
      ? await findDatabases(run, this.#claims.map(claimNameOf), annotated)
      : { servers: [], unasked: [] };
    const streams = servers.flatMap((server) => server.backup.streams);
    assertContentCount(this.#claims.length + annotated.length + streams.length, 'claims.exclude');
    const backup = new DataBackup(
      run,
      request.repositories,
      request.purpose !== undefined,
      servers,
    );
    const before = await this.#marked(context);
    await backup.save(this.#claims, annotated, request.standstill);
    // A restore on another machine may have begun or ended meanwhile.
    const after = await this.#marked(context);
    const marked = [...before.ids, ...after.ids];
    const unknown = backup.data.volumes.filter(({ namespace }) => after.denied.includes(namespace));
    if (unknown.length > 0)
      this.notes.push(
        `It is not known whether these are half restored, because this user may not list ConfigMaps: ${truncatedListText(unknown.map(volumeId))}.`,
      );
    this.halfRestored = [...backup.data.volumes.map(volumeId), ...annotated.map(dumpId)].filter(
      (id) => marked.includes(id),
    );
    const { data, gaps, failed } = backup;
    this.data = data.incremental.contents.length > 0 ? data : undefined;
    this.failed = failed;
    this.missingPaths = backup.missingPaths;
    this.unchecked = backup.unchecked;
    this.notes.push(...backup.notes.sort().slice(0, MAX_NOTES));
    this.databases = { noticed: backup.noticed.all(), servers: backup.outcomes, unasked };
    const live = data.volumes
      .filter(({ wasInUse }) => wasInUse)
      .map(volumeId)
      .filter((id) => loadsOf(data, id).length === 0)
      .sort();
    if (live.length > 0)
      this.notes.push(
        `Read while in use, so their files may not match each other: ${truncatedListText(live, 100)}.`,
      );
    if (request.purpose === undefined && !passes(resources, PODS.id))
      this.notes.push('Pods are excluded, so the dumps in their annotations were not made.');
    return gaps;
  }

  async #marked({ signal }: RunContext): Promise<{ ids: string[]; denied: string[] }> {
    const namespaces = this.#claims.map((claim) => claimNameOf(claim).namespace);
    const { records, denied } = await this.connections.records.find(signal, namespaces);
    const annotated = this.#claims.filter(isHalfFilled).map(claimNameOf).map(volumeId);
    return { ids: [...markedPlaces(records), ...annotated], denied };
  }
}

import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { RecordStore } from '../../../../core/ports';
import { type RestoreRecord, restoreRecordSchema } from '../../../../core/model/restoreRecord';
import { parseJson } from '../../../../core/util/parseJson';
import { textAt } from '../../../shared/jsonValues';
import { RECORD_LABEL } from '../../objects/generated';
import type { KubernetesObject } from '../../objects/object';
import { passes } from '../../archive/selection';
import { NAMESPACES } from '../../cluster/survey';
import type { KubernetesClient } from '../../connection/client';
import { kubernetesErrors } from '../../errors';
import { Cluster, Refusal } from '../../cluster/cluster';
import type { Settings } from '../../settings';
import {
  CONFIG_MAPS,
  deleteMap,
  lacksNamespace,
  orDenial,
  putMap,
  recordError,
  type Ref,
  TRUSTED,
} from './recordMaps';
import { joined, namespacesOf, partIn, withoutSecrets } from './recordParts';
import type { SpareParts } from './spareParts';

interface FoundRecords {
  records: RestoreRecord[];
  /** The namespaces whose ConfigMaps this user may not list, so that it is not known whether they have records. */
  denied: string[];
  isAllDenied: boolean;
}

const partRef = (id: string, namespace: string): Ref => ({
  namespace,
  name: `cluster-backup-restore-${id}`,
});
/** It has the ways out that reach beyond one namespace. */
const wholeRef = (id: string): Ref => ({
  namespace: TRUSTED,
  name: `cluster-backup-restore-${id}-all`,
});

/** Stores each record as one ConfigMap in each namespace that it is about. */
export class NamespaceRecords implements RecordStore {
  /** Where each record is, or may be. */
  readonly #stored = new Map<string, Ref[]>();

  /** @param folder names the namespaces in which this machine has stored records, since a restore can leave the configured ones */
  constructor(
    private readonly client: () => Promise<KubernetesClient>,
    private readonly settings: Settings,
    private readonly folder: string,
    private readonly spares: SpareParts,
  ) {}

  /** A user with rights in some namespaces must be able to end the restores there, so only no right at all is an error. */
  async list(signal: AbortSignal): Promise<RestoreRecord[]> {
    const { records, isAllDenied } = await this.find(signal);
    if (!isAllDenied) return records;
    throw kubernetesErrors.denied({
      message:
        'It is not known whether a restore is unfinished, because this user may not list ConfigMaps.',
    });
  }

  /** @param also namespaces besides the configured ones */
  async find(signal: AbortSignal, also: readonly string[] = []): Promise<FoundRecords> {
    const cluster = await this.#open(signal);
    const { include = ['*'], exclude = [] } = this.settings.namespaces ?? {};
    const named = [TRUSTED, ...also, ...(await readdir(this.folder).catch(() => []))];
    const isOurs = (name = '') => named.includes(name) || passes({ include, exclude }, name);
    // Spares are written after their parts and read before them, so a new one never seems to lack its part.
    const inFiles = await this.spares.inFiles(cluster);
    const { maps, denied, isAllDenied } = await readMaps(cluster, isOurs, [...named, ...include]);
    const parts = new Map<string, [RestoreRecord, ...RestoreRecord[]]>();
    const wholes = new Map<string, RestoreRecord>();
    const add = (namespace: string, record: RestoreRecord) =>
      parts.set(record.id, [partIn(namespace, record), ...(parts.get(record.id) ?? [])]);
    for (const object of maps) {
      const record = parseJson(textAt(object, 'data', 'record') ?? '', restoreRecordSchema);
      // Tenants can edit these ConfigMaps. An invalid one is skipped, so that one tenant can't block all the others.
      if (record === undefined) continue;
      const { id } = record;
      const ref = { namespace: object.metadata.namespace ?? '', name: object.metadata.name };
      if (isDeepStrictEqual(ref, wholeRef(id))) wholes.set(id, record);
      else if (ref.name === partRef(id, ref.namespace).name) add(ref.namespace, record);
      else continue;
      this.#note(id, ref);
    }
    for (const spare of [...this.spares.among(maps), ...inFiles]) {
      const { namespace, part } = spare;
      const hasPart = parts.get(part.id)?.some((one) => namespacesOf(one).includes(namespace));
      if (hasPart || !isOurs(namespace) || denied.includes(namespace)) continue;
      if (await this.spares.standsIn(cluster, spare)) add(namespace, part);
    }
    const records = [...parts]
      .map(([id, some]) => joined(some, wholes.get(id)))
      .sort((a, b) => a.id.localeCompare(b.id));
    return { records, denied, isAllDenied };
  }

  async save(record: RestoreRecord, signal: AbortSignal): Promise<void> {
    const { id, finish, back, marks } = record;
    const cluster = await this.#open(signal);
    const whole = {
      ...record,
      finish: finish.map(withoutSecrets),
      back: back.map(withoutSecrets),
    };
    const parts = namespacesOf(record).map((one) => ({
      ref: partRef(id, one),
      part: partIn(one, record),
    }));
    const marked = namespacesOf({ ...record, users: [] });
    await this.spares.deleteExcept(cluster, id, marked);
    const refs = parts.map(({ ref }) => ref);
    if (marks.length > 0 && !isDeepStrictEqual(parts[0]?.part, whole)) {
      refs.push(wholeRef(id));
      // If this is refused, each namespace still has its own ways out.
      if ((await put(cluster, wholeRef(id), whole)) === undefined) this.#note(id, wholeRef(id));
    }
    for (const { ref, part } of parts) {
      this.#note(id, ref);
      await mkdir(join(this.folder, ref.namespace), { recursive: true, mode: 0o700 }).catch(
        () => undefined,
      );
      const refusal = await put(cluster, ref, part);
      if (refusal && !lacksNamespace(refusal)) throw recordError('stored', refusal);
      if (marked.includes(ref.namespace)) await this.spares.save(cluster, ref.namespace, part);
    }
    await this.#deleteExcept(cluster, id, refs);
  }

  async delete(id: string, signal: AbortSignal): Promise<void> {
    const cluster = await this.#open(signal);
    await this.spares.deleteExcept(cluster, id, []);
    await this.#deleteExcept(cluster, id, []);
  }

  async #open(signal: AbortSignal): Promise<Cluster> {
    return new Cluster(await this.client(), signal, 'write');
  }

  #note(id: string, ref: Ref): void {
    const refs = this.#stored.get(id) ?? [];
    if (!refs.some((one) => isDeepStrictEqual(one, ref))) this.#stored.set(id, [...refs, ref]);
  }

  async #deleteExcept(cluster: Cluster, id: string, kept: readonly Ref[]): Promise<void> {
    const refs = this.#stored.get(id) ?? [];
    const isKept = (ref: Ref) => kept.some((one) => isDeepStrictEqual(one, ref));
    for (const ref of refs.filter((one) => !isKept(one))) {
      const refusal = await deleteMap(cluster, ref);
      if (refusal && !isDeepStrictEqual(ref, wholeRef(id))) throw recordError('deleted', refusal);
    }
    this.#stored.set(id, refs.filter(isKept));
  }
}

function put(cluster: Cluster, ref: Ref, record: RestoreRecord): Promise<Refusal | undefined> {
  return putMap(cluster, ref, record.id, { record: JSON.stringify(record) });
}

/** @param named are read first, and also if they are not listed */
async function readMaps(
  cluster: Cluster,
  isOurs: (namespace?: string) => boolean,
  named: readonly string[],
) {
  const readIn = (namespace?: string) =>
    orDenial(
      cluster.list(
        CONFIG_MAPS,
        namespace,
        ({ metadata }) => isOurs(metadata.namespace),
        RECORD_LABEL,
      ),
    );
  const denied: string[] = [];
  const all = await readIn();
  if (!(all instanceof Refusal)) return { maps: all, denied, isAllDenied: false };
  const listed = await orDenial(cluster.list(NAMESPACES));
  const others =
    listed instanceof Refusal
      ? [cluster.client.namespace ?? 'default']
      : listed.map(({ metadata }) => metadata.name);
  const names = new Set(
    [...named, ...others].filter((name) => isOurs(name) && !name.includes('*')),
  );
  const maps: KubernetesObject[] = [];
  for (const name of names) {
    const found = await readIn(name);
    if (found instanceof Refusal) denied.push(name);
    else maps.push(...found);
  }
  return { maps, denied, isAllDenied: denied.length === names.size };
}

import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { RecordStore } from '../../../../core/ports';
import { restoreRecordSchema } from '../../../../core/restoreRecord';
import type { RestoreRecord } from '../../../../core/restoreRecord';
import { textAt } from '../../../shared/jsonValues';
import { RECORD_LABEL } from '../../../shared/kubernetesObjects/generated';
import type { KubernetesObject } from '../../../shared/kubernetesObjects/object';
import { urlOf } from '../../../shared/kubernetesObjects/resource';
import { parseAs } from '../../api/responses';
import { passes } from '../../backup/selection';
import { NAMESPACES } from '../../backup/survey';
import type { KubernetesClient } from '../../connection/client';
import { kubernetesErrors } from '../../errors';
import { Cluster, orRefusal, Refusal } from '../../restore/cluster';
import { StepError } from '../../restore/write/waitFor';
import type { Settings } from '../../settings';
import { joined, namespacesOf, partIn, withoutCommands } from './recordParts';

const CONFIG_MAPS = { id: 'configmaps', apiVersion: 'v1', kind: 'ConfigMap', namespaced: true };
/** No tenant can write here, so it has the ways out that reach beyond one namespace. */
const TRUSTED = 'kube-system';

interface Ref {
  namespace: string;
  name: string;
}

const partRef = (id: string, namespace: string): Ref => ({
  namespace,
  name: `cluster-backup-restore-${id}`,
});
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
  ) {}

  /**
   * Leaves out the namespaces whose ConfigMaps this user may not list. Such a user can't replace their data either.
   *
   * @param also namespaces besides the configured ones
   */
  async list(signal: AbortSignal, also: readonly string[] = []): Promise<RestoreRecord[]> {
    const parts = new Map<string, [RestoreRecord, ...RestoreRecord[]]>();
    const wholes = new Map<string, RestoreRecord>();
    for (const object of await this.#read(await this.#open(signal), also)) {
      const record = parseAs(restoreRecordSchema, textAt(object, 'data', 'record') ?? '');
      // One tenant must not be able to stop the backups and restores of all.
      if (record === undefined) continue;
      const { id } = record;
      const ref = { namespace: object.metadata.namespace ?? '', name: object.metadata.name };
      if (isDeepStrictEqual(ref, wholeRef(id))) wholes.set(id, record);
      else if (ref.name === partRef(id, ref.namespace).name)
        parts.set(id, [partIn(ref.namespace, record), ...(parts.get(id) ?? [])]);
      else continue;
      this.#note(id, ref);
    }
    return [...parts]
      .map(([id, some]) => joined(some, wholes.get(id)))
      .sort((a, b) => a.id.localeCompare(b.id));
  }

  async save(record: RestoreRecord, signal: AbortSignal): Promise<void> {
    const { id, finish, back, marks } = record;
    const cluster = await this.#open(signal);
    const whole = {
      ...record,
      finish: finish.map(withoutCommands),
      back: back.map(withoutCommands),
    };
    const parts = namespacesOf(record).map((one) => ({
      ref: partRef(id, one),
      part: partIn(one, record),
    }));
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
    }
    await this.#deleteExcept(cluster, id, refs);
  }

  async delete(id: string, signal: AbortSignal): Promise<void> {
    await this.#deleteExcept(await this.#open(signal), id, []);
  }

  async #open(signal: AbortSignal): Promise<Cluster> {
    return new Cluster(await this.client(), signal, 'write');
  }

  #note(id: string, ref: Ref): void {
    const refs = this.#stored.get(id) ?? [];
    if (!refs.some((one) => isDeepStrictEqual(one, ref))) this.#stored.set(id, [...refs, ref]);
  }

  async #deleteExcept(
    { client, signal }: Cluster,
    id: string,
    kept: readonly Ref[],
  ): Promise<void> {
    const refs = this.#stored.get(id) ?? [];
    const isKept = (ref: Ref) => kept.some((one) => isDeepStrictEqual(one, ref));
    for (const ref of refs.filter((one) => !isKept(one))) {
      const response = await client.send({
        method: 'DELETE',
        path: urlOf(CONFIG_MAPS, ref),
        signal,
      });
      const hasNoEffect = response.status === 404 || isDeepStrictEqual(ref, wholeRef(id));
      if (response.status >= 300 && !hasNoEffect)
        throw recordError('deleted', new Refusal(response));
    }
    this.#stored.set(id, refs.filter(isKept));
  }

  async #read(cluster: Cluster, also: readonly string[]): Promise<KubernetesObject[]> {
    const { include = ['*'], exclude = [] } = this.settings.namespaces ?? {};
    const named = [TRUSTED, ...also, ...(await readdir(this.folder).catch(() => []))];
    const isOurs = (name = '') => named.includes(name) || passes({ include, exclude }, name);
    const readIn = (namespace?: string) =>
      ifAllowed(
        cluster.list(
          CONFIG_MAPS,
          namespace,
          ({ metadata }) => isOurs(metadata.namespace),
          RECORD_LABEL,
        ),
      );
    const all = await readIn();
    if (all !== undefined) return all;
    const listed = (await ifAllowed(cluster.list(NAMESPACES)))?.map(
      ({ metadata }) => metadata.name,
    );
    const names = listed ?? [...named, ...include, cluster.client.namespace ?? 'default'];
    const found = [];
    for (const name of new Set(names)) {
      if (isOurs(name) && !name.includes('*')) found.push(...((await readIn(name)) ?? []));
    }
    return found;
  }
}

/** @throws StepError */
export async function assertMayRecord(cluster: Cluster, namespace: string): Promise<void> {
  for (const verb of ['list', 'create', 'patch', 'delete']) {
    if (await cluster.isDenied({ verb, resource: CONFIG_MAPS.id, namespace }))
      throw new StepError(
        `This user may not ${verb} the ConfigMap that records an unfinished restore. Grant the roles in docs/kubernetes-volumes.md.`,
      );
  }
}

async function ifAllowed<T>(request: Promise<T>): Promise<T | undefined> {
  const result = await orRefusal(request);
  if (!(result instanceof Refusal)) return result;
  if (result.status === 403) return undefined;
  throw recordError('read', result);
}

async function put(
  cluster: Cluster,
  ref: Ref,
  record: RestoreRecord,
): Promise<Refusal | undefined> {
  const located = { resource: CONFIG_MAPS, ref: { resource: CONFIG_MAPS.id, ...ref } };
  const body = {
    metadata: { name: ref.name, labels: { [RECORD_LABEL]: record.id } },
    data: { record: JSON.stringify(record) },
  };
  let result = await orRefusal(cluster.patch(located, body));
  if (result instanceof Refusal && result.status === 404)
    result = await orRefusal(cluster.create(located, body));
  return result instanceof Refusal ? result : undefined;
}

/** Nothing can be written or started in a namespace that is missing or being deleted. */
function lacksNamespace({ status, fields }: Refusal): boolean {
  return status === 404 || (status === 403 && fields.includes('metadata.namespace'));
}

function recordError(action: string, { status, message }: Refusal) {
  const text = `The ConfigMap that records an unfinished restore could not be ${action}: ${message}.`;
  return status >= 500
    ? kubernetesErrors.failed({ message: text })
    : kubernetesErrors.denied({
        message: text,
        next: `Allow ConfigMaps with the label ${RECORD_LABEL} in that namespace: see docs/kubernetes-volumes.md.`,
      });
}

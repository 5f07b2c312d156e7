import * as z from 'zod';
import { type RestoreRecord, restoreRecordSchema } from '../../../../core/model/restoreRecord';
import { parseJson } from '../../../../core/util/parseJson';
import { textAt } from '../../../shared/jsonValues';
import { type KubernetesObject, nameSchema } from '../../objects/object';
import { NAMESPACES } from '../../cluster/survey';
import { type Cluster, isBeingDeleted, Refusal, uidOf } from '../../cluster/cluster';
import { deleteMap, orDenial, putMap, TRUSTED } from './recordMaps';
import type { SpareFiles } from './spareFiles';

const GONE = 'gone';

const spareSchema = z.object({ namespace: nameSchema, uid: z.string(), part: restoreRecordSchema });
export type Spare = z.infer<typeof spareSchema>;

const refOf = ({ part, namespace }: Spare) => ({
  namespace: TRUSTED,
  name: `cluster-backup-restore-${part.id}-of-${namespace}`,
});

/**
 * A half-restored volume can outlast its namespace, so each part with marks is also stored outside it: in kube-system,
 * or in a file if the user may not write there.
 */
export class SpareParts {
  readonly #known = new Map<string, Spare>();

  constructor(private readonly files: SpareFiles) {}

  async inFiles({ client }: Cluster): Promise<Spare[]> {
    return (await this.files.read(client.server)).flatMap((text) => this.#parse(text));
  }

  among(maps: readonly KubernetesObject[]): Spare[] {
    return maps
      .filter(({ metadata }) => metadata.namespace === TRUSTED)
      .flatMap((map) => this.#parse(textAt(map, 'data', 'spare') ?? ''));
  }

  /**
   * Whether a missing part was deleted with its namespace. Otherwise someone without access to the spare has ended that
   * restore, and the spare is deleted, because it would count after a later deletion.
   */
  async standsIn(cluster: Cluster, spare: Spare): Promise<boolean> {
    const uid = await namespaceUid(cluster, spare.namespace);
    if (uid === undefined) return false;
    if (uid === GONE || uid !== spare.uid) return true;
    await this.#delete(cluster, spare);
    return false;
  }

  async save(cluster: Cluster, namespace: string, part: RestoreRecord): Promise<void> {
    const uid = await namespaceUid(cluster, namespace);
    if (uid === undefined) return;
    const spare = { namespace, uid, part };
    const text = JSON.stringify(spare);
    this.#known.set(refOf(spare).name, spare);
    if ((await putMap(cluster, refOf(spare), part.id, { spare: text })) !== undefined)
      await this.files.write(cluster.client.server, refOf(spare).name, text);
  }

  async deleteExcept(cluster: Cluster, id: string, namespaces: readonly string[]): Promise<void> {
    for (const spare of this.#known.values()) {
      if (spare.part.id === id && !namespaces.includes(spare.namespace))
        await this.#delete(cluster, spare);
    }
  }

  async #delete(cluster: Cluster, spare: Spare): Promise<void> {
    await deleteMap(cluster, refOf(spare));
    await this.files.delete(cluster.client.server, refOf(spare).name);
    this.#known.delete(refOf(spare).name);
  }

  #parse(text: string): Spare[] {
    const spare = parseJson(text, spareSchema);
    if (spare === undefined) return [];
    this.#known.set(refOf(spare).name, spare);
    return [spare];
  }
}

/** Undefined if it is not known. The documented roles may either get or list namespaces. */
async function namespaceUid(cluster: Cluster, name: string): Promise<string | undefined> {
  let found = await orDenial(
    cluster.get({ resource: NAMESPACES, ref: { resource: NAMESPACES.id, name } }),
  );
  if (found instanceof Refusal) {
    const all = await orDenial(
      cluster.list(NAMESPACES, undefined, ({ metadata }) => metadata.name === name),
    );
    if (all instanceof Refusal) return undefined;
    [found] = all;
  }
  return found === undefined || isBeingDeleted(found) ? GONE : uidOf(found);
}

import type { RestoreChoices } from '../../../core/model/model';
import type { Discovery } from '../api/discovery';
import { groupOf } from '../objects/resource';
import type { KubernetesObject } from '../objects/object';
import { folderOf, type ObjectRef, pathOf } from '../objects/paths';
import { type Cluster, type Located, orRefusal, Refusal } from '../cluster/cluster';
import { readAll, type Found } from '../cluster/readAll';
import { isOpen, refuse, type SourceObject, type Step } from './step';
import { asStarted } from '../objects/marks';

/** A plan while it is made: its steps, and what it has read from the cluster. */
export class Planning {
  readonly #steps = new Map<string, Step>();
  readonly #found = new Map<string, Found | Promise<Found>>();
  readonly #lists = new Map<string, KubernetesObject[] | Refusal>();
  readonly #denials = new Map<string, boolean>();

  constructor(
    readonly cluster: Cluster,
    readonly discovery: Discovery,
    readonly choices: RestoreChoices,
    readonly now: Date,
  ) {}

  get steps(): Step[] {
    return [...this.#steps.values()];
  }

  /** @param resource default: all */
  open(resource?: string): Step[] {
    return this.steps.filter(
      (step) => isOpen(step) && (resource ?? step.ref.resource) === step.ref.resource,
    );
  }

  stepAt(ref: ObjectRef): Step | undefined {
    return this.#steps.get(pathOf(ref));
  }

  add(source: SourceObject): Step {
    const wanted = structuredClone(asStarted(source.object));
    const step: Step = {
      ...source,
      action: 'leave',
      wanted,
      owners: new Map(),
      needs: [],
      notes: [],
    };
    this.#steps.set(pathOf(source.ref), step);
    return step;
  }

  /** Adds an object of the cluster that a chosen one needs, and that may have to be changed for it. */
  addExisting(located: Located, live: KubernetesObject): Step {
    const source = { ...located, id: pathOf(located.ref), object: live, isDependency: true };
    return Object.assign(this.add(source), { live });
  }

  async readAhead(objects: readonly Located[]): Promise<void> {
    for (const [path, found] of await readAll(this.cluster, objects)) this.#found.set(path, found);
  }

  async read(located: Located): Promise<Found> {
    const path = pathOf(located.ref);
    if (!this.#found.has(path)) this.#found.set(path, orRefusal(this.cluster.get(located)));
    return this.#found.get(path);
  }

  /** Undefined if the cluster does not serve the resource, or the user may not list it. */
  async list(id: string, namespace?: string): Promise<KubernetesObject[] | undefined> {
    const resource = this.discovery.resources.find((one) => one.id === id);
    if (resource === undefined) return undefined;
    const folder = folderOf({ resource: id, namespace });
    const list =
      this.#lists.get(folder) ?? (await orRefusal(this.cluster.list(resource, namespace)));
    this.#lists.set(folder, list);
    return list instanceof Refusal ? undefined : list;
  }

  /** Asks for the widest right first, because its answer serves the most objects. */
  async isDenied({ resource, ref }: Located, verb: string, subresource = ''): Promise<boolean> {
    const type = { group: groupOf(resource.apiVersion), resource: resource.id.replace(/\..*/, '') };
    const { name, namespace = resource.id === 'namespaces' ? name : '' } = ref;
    for (const scope of [
      { namespace: '', name: '' },
      { namespace, name: '' },
      { namespace, name },
    ]) {
      const attributes = { verb, ...type, subresource, ...scope };
      const key = JSON.stringify(attributes);
      const isDenied = this.#denials.get(key) ?? (await this.cluster.isDenied(attributes));
      this.#denials.set(key, isDenied);
      if (!isDenied) return false;
    }
    return true;
  }

  /** Refuses the step, unless the user has accepted the problem. */
  isAccepted(step: Step, code: string, text: string): boolean {
    Object.assign(step, { code, acceptable: true });
    const isAccepted = this.choices.accept?.includes(code) === true;
    if (!isAccepted) refuse(step, code, text);
    return isAccepted;
  }
}

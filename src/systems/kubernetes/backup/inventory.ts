import { posix } from 'node:path';
import type { Amount, FoundInventory } from '../../../core/inventory';
import { truncatedListText } from '../../../text/figures';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Discovery } from '../api/discovery';
import type { Gap, Selection } from '../archive/layout';
import { matches, passes, selectionOf } from '../archive/selection';
import { volumeId, type StoredData } from '../archive/storedData';
import { wantsData } from '../data/chosenClaims';
import { isGenerated } from '../objects/generated';
import { CLAIMS } from '../objects/known';
import type { KubernetesObject } from '../objects/object';
import type { ObjectRef } from '../objects/paths';
import { controllerOf, isRunning, PODS } from '../objects/pods';
import { selectionRulesOf } from '../selectionRules';
import type { Settings } from '../settings';
import { patternId } from '../../../core/protection/selection';

type Lacks = NonNullable<FoundInventory['lacking']>;

/** What was found before the objects were read. */
export interface Surveyed {
  discovery: Discovery;
  /** Undefined if the user may not list them. */
  namespaces: readonly string[] | undefined;
}

/** Collects what a cluster has while its objects are backed up. */
export class InventoryCollector {
  readonly #namespaces: Record<string, Amount> = {};
  /** By `NAMESPACE/NAME`: whether the user has left out the data. */
  readonly #claims = new Map<string, boolean>();
  /** By the ID of each claim that a running pod can write to: the paths at which other volumes lie inside it. */
  readonly #written = new Map<string, Set<string>>();

  constructor(
    private readonly settings: Settings,
    private readonly selection: Selection,
    private readonly surveyed: Surveyed,
  ) {}

  note(ref: ObjectRef, object: KubernetesObject): void {
    const { resource, name } = ref;
    const namespace = resource === 'namespaces' ? name : ref.namespace;
    if (namespace === undefined) return;
    const amount = (this.#namespaces[`namespace/${namespace}`] ??= { files: 0, bytes: 0 });
    if (ref.namespace !== undefined && !isAutomatic(ref, object)) amount.files++;
    if (resource === CLAIMS) {
      const isBound = textAt(object, 'spec', 'volumeName') !== undefined;
      this.#claims.set(`${namespace}/${name}`, isBound && !wantsData(this.settings, object));
    }
    if (resource === PODS.id && isRunning(object)) this.#noteMounts(namespace, object);
  }

  finish(data: StoredData | undefined, gaps: readonly Gap[], halfRestored: readonly string[]) {
    const { settings, selection, surveyed } = this;
    const flawed = new Set([...gaps.map(({ resource }) => resource), ...halfRestored]);
    const contents = (data?.incremental.contents ?? []).filter(({ id }) => !flawed.has(id));
    const stored = { ...this.#namespaces };
    for (const { id, files, links, bytes } of contents)
      stored[id] = { files: files + links, bytes };
    const excluded = [
      ...(surveyed.namespaces ?? []).flatMap((name) =>
        passes(selection.namespaces, name) ? [] : `namespace/${name}`,
      ),
      ...[...this.#claims].flatMap(([name, isLeftOut]) => (isLeftOut ? `volume/${name}` : [])),
    ];
    return {
      stored,
      excluded,
      selection: selectionRulesOf(settings),
      lacking: [...this.#hiddenData(stored), ...this.#unusedExclusions(gaps)],
      isExcluded(id) {
        const [kind, namespace = '', name = ''] = id.split('/');
        const isMatch = (pattern: string) => matches(pattern, `${namespace}/${name}`);
        return (
          !passes(selection.namespaces, namespace) ||
          excluded.includes(id) ||
          (kind === 'volume' && settings.claims?.exclude?.some(isMatch) === true)
        );
      },
    } satisfies FoundInventory;
  }

  #noteMounts(namespace: string, pod: KubernetesObject): void {
    const volumes = new Map(
      listAt(pod, 'spec', 'volumes').map((one) => [textAt(one, 'name'), one]),
    );
    for (const container of listAt(pod, 'spec', 'containers')) {
      const mounts = listAt(container, 'volumeMounts')
        .filter((mount) => valueAt(mount, 'readOnly') !== true)
        .map((mount) => ({
          path: posix.join('/', textAt(mount, 'mountPath') ?? '', '/'),
          volume: volumes.get(textAt(mount, 'name')),
        }));
      const unsaved = mounts.filter(({ volume }) =>
        UNSAVED_VOLUMES.some((type) => valueAt(volume, type) !== undefined),
      );
      for (const { path, volume } of mounts) {
        const claim = textAt(volume, 'persistentVolumeClaim', 'claimName');
        if (claim === undefined || valueAt(volume, 'persistentVolumeClaim', 'readOnly') === true)
          continue;
        const id = volumeId({ namespace, claim });
        const inner = this.#written.get(id) ?? new Set();
        for (const one of unsaved) if (one.path.startsWith(path)) inner.add(one.path.slice(0, -1));
        this.#written.set(id, inner);
      }
    }
  }

  /** A volume that an image declares is in no pod's spec. It shows only as a claim without files. */
  #hiddenData(stored: FoundInventory['stored']): Lacks {
    return [...this.#written].flatMap(([id, inner]): Lacks => {
      if (stored[id] === undefined) return [];
      const detail = truncatedListText([...inner], 3);
      return [
        ...(inner.size > 0 ? [{ id, cause: 'mountedOver', detail } as const] : []),
        ...(stored[id].files === 0 ? [{ id, cause: 'noFiles' } as const] : []),
      ];
    });
  }

  #unusedExclusions(gaps: readonly Gap[]): Lacks {
    const { settings, selection, surveyed } = this;
    const { resources, unavailable } = surveyed.discovery;
    const unused = (field: string, patterns: string[] = [], isUsed: (one: string) => boolean) =>
      patterns.flatMap((pattern): Lacks => {
        const detail = `"${pattern}" in "${field}"`;
        const id = patternId(field, pattern);
        return isUsed(pattern) ? [] : [{ id, cause: 'unusedExclusion', detail }];
      });
    const isAmong = (names: Iterable<string> | undefined) => (pattern: string) =>
      names === undefined || [...names].some((name) => matches(pattern, name));
    const isResource = (name: string) => {
      const [id = name] = selectionOf({ resources: { exclude: [name] } }, resources).resources
        .exclude;
      return unavailable.length > 0 || isAmong(resources.map((one) => one.id))(id);
    };
    const areClaimsKnown =
      passes(selection.resources, CLAIMS) &&
      !gaps.some(({ reason, resource }) => reason === 'forbidden' && matches(resource, CLAIMS));
    const isClaim = isAmong(areClaimsKnown ? [...this.#claims.keys()] : undefined);
    return [
      ...unused('namespaces.exclude', settings.namespaces?.exclude, isAmong(surveyed.namespaces)),
      ...unused('resources.exclude', settings.resources?.exclude, isResource),
      // `*` is a decision on all claims, also on future ones.
      ...unused('claims.exclude', settings.claims?.exclude, (one) => one === '*' || isClaim(one)),
    ];
  }
}

/** The types of volumes that a pod can write to, and that no backup contains. */
const UNSAVED_VOLUMES = ['emptyDir', 'hostPath', 'ephemeral', 'nfs'];

/** An emptied namespace still has these. */
function isAutomatic(ref: ObjectRef, object: KubernetesObject): boolean {
  const isDefault = ref.resource === 'serviceaccounts' && ref.name === 'default';
  return isDefault || isGenerated(ref, object) || controllerOf(object)['kind'] !== undefined;
}

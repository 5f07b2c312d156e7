import type { Amount, FoundInventory } from '../../../core/model/inventory';
import { addDatabases } from '../../../databases/backup/databaseAmounts';
import { textAt } from '../../shared/jsonValues';
import type { Discovery } from '../api/discovery';
import { placeOf } from '../archive/gaps';
import type { Gap, Selection } from '../archive/layout';
import { matches, passes, selectionOf } from '../archive/selection';
import { volumeId, type StoredData } from '../archive/storedData';
import { isExcluding } from '../archive/leftOut';
import { wantsData } from '../data/chosenClaims';
import { isGenerated } from '../objects/generated';
import { CLAIMS } from '../objects/known';
import type { KubernetesObject } from '../objects/object';
import type { ObjectRef } from '../objects/paths';
import { controllerOf, isRunning, PODS } from '../objects/pods';
import { pathsField, selectionRulesOf } from '../selectionRules';
import type { Settings } from '../settings';
import { patternId } from '../../../core/protection/selection';
import { defined } from '../../../core/util/defined';
import { claimMountsOf, type ClaimMount } from './claimMounts';
import { DatabaseStates, type SeenDatabases } from './databaseStates';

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
  /** The names of the claims' volumes, by the IDs of the claims. */
  readonly #volumes = new Map<string, string>();
  /** The IDs of the claims that lack the selected labels. */
  readonly #unlabelled = new Set<string>();
  readonly #mounts: ClaimMount[] = [];
  readonly #databases = new DatabaseStates();

  constructor(
    private readonly settings: Partial<Settings>,
    private readonly selection: Selection,
    private readonly surveyed: Surveyed,
  ) {
    for (const name of surveyed.namespaces ?? [])
      if (passes(selection.namespaces, name) && selection.resources.labels === undefined)
        this.#namespaces[`namespace/${name}`] = { files: 0, bytes: 0 };
  }

  note(ref: ObjectRef, object: KubernetesObject): void {
    const { resource, name } = ref;
    const namespace = resource === 'namespaces' ? name : ref.namespace;
    if (namespace === undefined) return;
    // With labels, a namespace counts only if one of its objects is selected.
    if (ref.namespace === undefined && this.selection.resources.labels !== undefined) return;
    const amount = (this.#namespaces[`namespace/${namespace}`] ??= { files: 0, bytes: 0 });
    if (ref.namespace !== undefined && !isAutomatic(ref, object)) amount.files++;
    if (resource === CLAIMS) {
      const volume = textAt(object, 'spec', 'volumeName');
      if (volume) this.#volumes.set(volumeId({ namespace, claim: name }), volume);
      this.#claims.set(`${namespace}/${name}`, !!volume && !wantsData(this.settings, object));
    }
    this.#noteUser(ref, object);
  }

  /** Also for a stored claim whose labels rule out its data. @param isUser it is a pod that uses a selected claim */
  noteUnlabelled(ref: ObjectRef, object: KubernetesObject, isUser: boolean): void {
    if (isUser) this.#noteUser(ref, object);
    if (ref.resource !== CLAIMS) return;
    const name = `${ref.namespace ?? ''}/${ref.name}`;
    this.#claims.set(name, true);
    this.#unlabelled.add(`volume/${name}`);
  }

  #noteUser({ resource }: ObjectRef, object: KubernetesObject): void {
    if (resource === PODS.id) this.#databases.note(object, this.settings.databases);
    if (resource === PODS.id ? isRunning(object) : WORKLOADS.includes(resource))
      this.#mounts.push(...claimMountsOf(object));
  }

  /** @param missingPaths as in `WantedData` */
  finish(
    data: StoredData | undefined,
    gaps: readonly Gap[],
    halfRestored: readonly string[],
    seen: SeenDatabases = { noticed: [], servers: [], unasked: [] },
    missingPaths: ReadonlyMap<string, readonly string[]> = new Map(),
  ) {
    const { settings, selection, surveyed } = this;
    const unread = gaps.filter(({ isStored }) => !isStored).flatMap(placeOf);
    const flawed = new Set([...unread, ...halfRestored]);
    const contents = (data?.incremental.contents ?? []).filter(({ id }) => !flawed.has(id));
    const stored = { ...this.#namespaces };
    for (const { id, files, links, bytes } of contents)
      stored[id] = { files: files + links, bytes, ...defined({ instance: this.#volumes.get(id) }) };
    for (const { host, ...claim } of data?.volumes ?? []) {
      const amount = stored[volumeId(claim)];
      if (amount && host) amount.node = host;
    }
    const isUnlisted = addDatabases(stored, seen.servers);
    const excluded = [
      ...(surveyed.namespaces ?? []).flatMap((name) =>
        `namespace/${name}` in stored ? [] : `namespace/${name}`,
      ),
      ...[...this.#claims].flatMap(([name, isLeftOut]) => (isLeftOut ? `volume/${name}` : [])),
      ...(data?.volumes ?? []).flatMap(({ namespace, claim, excluded: patterns = [] }) =>
        patterns.filter(isExcluding).map((one) => patternId(`path/${namespace}/${claim}`, one)),
      ),
    ];
    const byName = selectionOf(settings, []).namespaces;
    // An annotation does not count, because others than the owner of the backups can set it.
    const isExcludedByName = (id: string) => {
      const [kind, namespace = '', name = ''] = id.split('/');
      const { include, exclude = [] } = settings.claims ?? {};
      const isLeftOut = kind === 'volume' && !passes({ include, exclude }, `${namespace}/${name}`);
      return !passes(byName, namespace) || (isLeftOut && stored[id] === undefined);
    };
    const unmatchedField = (id: string) => {
      const [, namespace = ''] = id.split('/');
      if (isExcludedByName(id)) return undefined;
      if (!passes(selection.namespaces, namespace)) return 'namespaces.labels';
      const isEmpty = id === `namespace/${namespace}` && excluded.includes(id);
      return isEmpty || this.#unlabelled.has(id) ? 'resources.labels' : undefined;
    };
    const isHidden = (id: string) => {
      const [, own = ''] = id.split('/');
      return (
        stored[id] === undefined &&
        gaps.some(
          ({ reason, resource, namespace = own, except = [] }) =>
            reason === 'forbidden' &&
            matches(resource, CLAIMS) &&
            namespace === own &&
            !except.includes(own),
        )
      );
    };
    const { databases, lacking } = this.#databases.finish(data, seen, settings);
    return {
      stored,
      databases,
      excluded,
      selection: selectionRulesOf(settings),
      lacking: [
        ...lacking,
        ...this.#hiddenData(stored),
        ...this.#unusedExclusions(gaps, missingPaths),
      ],
      isExcluded: (id) => isExcludedByName(id) || unmatchedField(id) !== undefined,
      isUnread: (id) =>
        isUnlisted(id) || (id.startsWith('volume/') && (flawed.has(id) || isHidden(id))),
      unmatchedField,
    } satisfies FoundInventory;
  }

  /** A volume that an image declares is in no pod's spec. It shows only as a claim without files. */
  #hiddenData(stored: FoundInventory['stored']): Lacks {
    const lacks = this.#mounts.flatMap(({ id, isInUse, inner }): Lacks => {
      if (stored[id] === undefined) return [];
      const name = id.replace(/^volume/, 'mount');
      return [
        ...inner.map((path) => ({ id: name + path, cause: 'mountedOver' as const })),
        ...(isInUse && stored[id].files === 0 ? [{ id, cause: 'noFiles' } as const] : []),
      ];
    });
    return [...new Map(lacks.map((one) => [one.id, one])).values()];
  }

  #unusedExclusions(
    gaps: readonly Gap[],
    missingPaths: ReadonlyMap<string, readonly string[]>,
  ): Lacks {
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
      ...unused('claims.stop', settings.claims?.stop, (one) => one === '*' || isClaim(one)),
      ...Object.entries(settings.claims?.excludePaths ?? {}).flatMap(([claims, patterns]) => {
        const names = [...this.#claims.keys()].filter((name) => matches(claims, name));
        // Of a claim that was not read, it is not known.
        const isUsed = (one: string) =>
          !areClaimsKnown ||
          names.some((name) => !missingPaths.get(`volume/${name}`)?.includes(one));
        return unused(pathsField(claims), patterns, isUsed);
      }),
    ];
  }
}

/** Their mounts count also while no pod runs. */
const WORKLOADS = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps', 'cronjobs.batch'];

/** An emptied namespace still has these. */
function isAutomatic(ref: ObjectRef, object: KubernetesObject): boolean {
  const isDefault = ref.resource === 'serviceaccounts' && ref.name === 'default';
  return isDefault || isGenerated(ref, object) || controllerOf(object)['kind'] !== undefined;
}

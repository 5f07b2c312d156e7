import pLimit from 'p-limit';
import { toErrorInfo } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import { type Discovery, isStored } from '../api/discovery';
import { listObjects, probeList } from '../api/list';
import { kubernetesErrors } from '../errors';
import { parseLabelSelector } from '../objects/labelSelector';
import type { KubernetesObject } from '../objects/object';
import { groupOf, type Resource } from '../objects/resource';
import { type ApiResponse, reasonOf, responseError } from '../api/responses';
import type { Gap, Header, Selection } from '../archive/layout';
import type { KubernetesClient } from '../connection/client';
import { matches, namedNamespaces, namespacesToList, passes } from '../archive/selection';

export const PARALLEL_LISTS = 4;
/** With more namespaces, a resource that is forbidden for the whole cluster is not tried in each. */
const MAX_TRIED_NAMESPACES = 100;

export const NAMESPACES: Resource = {
  id: 'namespaces',
  apiVersion: 'v1',
  kind: 'Namespace',
  namespaced: false,
};

export interface PlannedList {
  resource: Resource;
  namespace: string | undefined;
}

/** What a backup can read, and at which moment. */
export interface Survey {
  lists: PlannedList[];
  /** The namespaces that are read one by one, because the user may not list them. */
  unlisted: string[];
  /** All namespaces. Undefined if the user may not list them. */
  namespaces: string[] | undefined;
  gaps: Gap[];
  moment: Header['moment'];
  /** An estimate, which includes excluded namespaces. */
  objectCount: number;
}

type Probe = PlannedList & Awaited<ReturnType<typeof probeList>>;

/**
 * Asks for one object of each list. A resource in another etcd has its own versions, and would respond to ours with
 * wrong objects. So only those whose version is between two readings of a first list share its moment.
 */
export async function survey(
  client: KubernetesClient,
  discovery: Discovery,
  selection: Selection,
  signal: AbortSignal,
): Promise<Survey> {
  const listed = await listNamespaces(client, signal);
  const named = namedNamespaces(selection);
  const literal = selection.namespaces.include?.filter((name) => !name.includes('*')) ?? [];
  const known = (
    named ??
    listed ?? [...new Set([client.namespace ?? 'default', ...literal])]
  ).filter((name) => passes(selection.namespaces, name));
  const gaps = gapsOfNames(discovery, selection, listed);
  if ((named ?? listed) === undefined) {
    gaps.push({ reason: 'forbidden', resource: '*', except: known });
  }

  const limit = pLimit(PARALLEL_LISTS);
  const probeIn = (resource: Resource, namespaces: (string | undefined)[]) =>
    limit.map(namespaces, (namespace) => probe(client, { resource, namespace }, signal));
  const probeResource = async (resource: Resource) => {
    const probes = await probeIn(resource, namespacesToList(selection, resource));
    const mayTryEach = resource.namespaced && !named && known.length <= MAX_TRIED_NAMESPACES;
    if (!mayTryEach || !probes.some(isForbidden)) return probes;
    const each = await probeIn(resource, known);
    return each.every(isForbidden) ? probes : each;
  };

  // The first list must be in the main etcd. Events are stored separately most often, and namespaces hardly ever.
  const rank = ({ id, kind }: Resource) => (id === NAMESPACES.id ? -1 : Number(kind === 'Event'));
  const waiting = discovery.resources
    .filter((one) => isStored(one) && (listed !== undefined || one.id !== NAMESPACES.id))
    .sort((a, b) => rank(a) - rank(b));
  const probes: Probe[] = [];
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    probes.push(...(await probeResource(next)));
    if (probes.some((one) => versionOf(one) !== undefined)) break;
  }
  const first = probes.find((one) => versionOf(one) !== undefined);
  probes.push(...(await Promise.all(waiting.map(probeResource))).flat());
  const last = first && (await probe(client, first, signal));

  const lists = probes.filter((one) => 'count' in one);
  return {
    lists,
    namespaces: listed,
    unlisted: listed === undefined ? known : [],
    gaps: [...gaps, ...probes.flatMap((one) => ('status' in one ? gapOf(one, one) : []))],
    moment: first && last && momentBetween(first, last, lists),
    objectCount: lists.reduce((sum, { count }) => sum + count, 0),
  };
}

export function gapOf({ resource, namespace }: PlannedList, refusal: ApiResponse): Gap {
  const where = { resource: resource.id, ...defined({ namespace }) };
  return refusal.status === 403
    ? { reason: 'forbidden', ...where, ...(!resource.namespaced && { clusterWide: true }) }
    : { reason: 'unavailable', ...where, detail: reasonOf(refusal) };
}

/**
 * Excludes the namespaces that lack the selected labels now. A deleted namespace so stays selected, and is a difference.
 *
 * @throws `kubernetes.denied` if the labels can't be read
 */
export async function currentSelection(
  client: KubernetesClient,
  selection: Selection,
  signal: AbortSignal,
): Promise<Selection> {
  const { namespaces } = selection;
  const selector = parseLabelSelector(namespaces.labels ?? '');
  if (selector === undefined) return selection;
  const isUnlabelled = (one: KubernetesObject) =>
    !selector.matches(one) && passes(namespaces, one.metadata.name);
  const others = await listNamespaces(client, signal, isUnlabelled);
  if (others !== undefined)
    return {
      ...selection,
      namespaces: { ...namespaces, exclude: [...namespaces.exclude, ...others] },
    };
  throw kubernetesErrors.denied({
    message: `${client.where} does not let this user list namespaces, so their labels are not known.`,
    next: 'Grant "list" on namespaces, or use "namespaces.include" instead of "namespaces.labels".',
  });
}

/** Returns undefined if the user may not list them. @param keep default: all */
export async function listNamespaces(
  client: KubernetesClient,
  signal: AbortSignal,
  keep?: (namespace: KubernetesObject) => boolean,
): Promise<string[] | undefined> {
  const names: string[] = [];
  const request = { resource: NAMESPACES, metadataOnly: true, signal };
  const refusal = await listObjects(client, request, (object) => {
    if (keep?.(object) !== false) names.push(object.metadata.name);
  });
  if (refusal === undefined) return names;
  if (refusal.status === 403) return undefined;
  throw responseError(client, 'its namespaces', refusal);
}

async function probe(
  client: KubernetesClient,
  { resource, namespace }: PlannedList,
  signal: AbortSignal,
): Promise<Probe> {
  try {
    return { resource, namespace, ...(await probeList(client, { resource, namespace, signal })) };
  } catch (error) {
    // A conversion webhook or the server of an extension may hang, while the cluster works.
    const isExtension = groupOf(resource.apiVersion) !== '';
    if (!isExtension || toErrorInfo(error).code !== 'http.timeout') throw error;
    return { resource, namespace, status: 504, text: '' };
  }
}

function isForbidden(one: Probe): boolean {
  return 'status' in one && one.status === 403;
}

function versionOf(one: Probe): bigint | undefined {
  const version = 'version' in one ? (one.version ?? '') : '';
  return /^[1-9]\d*$/.test(version) ? BigInt(version) : undefined;
}

function momentBetween(first: Probe, last: Probe, lists: readonly Probe[]): Header['moment'] {
  const from = versionOf(first);
  const to = versionOf(last);
  if (from === undefined || to === undefined) return undefined;
  const apart = lists.filter((one) => {
    const version = versionOf(one);
    const isBetween = version !== undefined && version >= from && version <= to;
    return !isBetween && one.resource !== first.resource;
  });
  const except = [...new Set(apart.map(({ resource }) => resource.id))];
  return { resourceVersion: String(to), except };
}

/** Whether a pattern can match a resource of a group such as `*.example.com`, whose names are not known. */
function mayMatchIn(group: string, pattern: string): boolean {
  const end = pattern.slice(pattern.lastIndexOf('*') + 1);
  return end.replace(/^[^.]*/, '*') === group || (end !== pattern && group.endsWith(end));
}

/** APIs that do not respond, and names in the configuration that match nothing. */
function gapsOfNames(
  { resources: served, unavailable }: Discovery,
  { resources, namespaces, only }: Selection,
  existing: readonly string[] | undefined,
): Gap[] {
  const ids = served.filter(isStored).map(({ id }) => id);
  const unmatched = (patterns: readonly string[] = [], names?: readonly string[]) =>
    patterns.filter((pattern) => names?.some((name) => matches(pattern, name)) === false);
  const wanted = only?.map((folder) => folder.replace(/^cluster\/|^namespace\/[^/]*\/|\/$/g, ''));
  const mayContain = (group: string, patterns?: readonly string[]) =>
    patterns?.some((one) => mayMatchIn(group, one || '*')) !== false;
  const groups = [...new Set(unavailable.map((version) => `*.${groupOf(version)}`))].filter(
    (group) =>
      passes({ exclude: resources.exclude }, group) &&
      mayContain(group, resources.include) &&
      mayContain(group, wanted),
  );
  const gaps = groups.map((resource): Gap => ({ reason: 'unavailable', resource }));
  if (only !== undefined) return gaps;
  for (const resource of unmatched(resources.include, ids)) {
    if (!groups.some((group) => matches(group, resource)))
      gaps.push({ reason: 'notFound', resource });
  }
  for (const name of unmatched(namespaces.include, existing)) {
    gaps.push({ reason: 'notFound', resource: NAMESPACES.id, name });
  }
  if (namespaces.labels !== undefined && !existing?.some((name) => passes(namespaces, name))) {
    const detail = `a namespace with the labels "${namespaces.labels}"`;
    gaps.push({ reason: 'notFound', resource: NAMESPACES.id, detail });
  }
  return gaps;
}

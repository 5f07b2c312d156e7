import * as z from 'zod';
import { toErrorInfo } from '../../../core/errors';
import type { KubernetesClient } from '../connection/client';
import { groupOf, type Resource, urlOfVersion } from '../objects/resource';
import { getJson } from './responses';

export interface ServedResource extends Resource {
  verbs: string[];
  /** The other names that kubectl accepts, in lower case. */
  aliases: string[];
  hasStatus: boolean;
}

export interface Discovery {
  /** Each resource once, in the version that the server prefers. */
  resources: ServedResource[];
  /** Each resource in each of its versions. */
  allVersions: ServedResource[];
  /** The API versions whose resources are not known, because their server does not respond. */
  unavailable: string[];
}

/** Servers before 1.27 ignore the first two, and are asked for each group. */
const AGGREGATED = [
  ...['v2', 'v2beta1'].map(
    (version) => `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`,
  ),
  'application/json',
].join(',');

const listOf = <T>(item: z.ZodType<T>) =>
  z
    .array(item)
    .nullish()
    .transform((list) => list ?? []);
const common = { verbs: listOf(z.string()), shortNames: listOf(z.string()) };

const entrySchema = z.object({
  name: z.string(),
  kind: z.string(),
  namespaced: z.boolean(),
  ...common,
});
type Entry = z.infer<typeof entrySchema>;

const aggregatedVersionSchema = z.object({
  version: z.string(),
  freshness: z.string().optional(),
  resources: listOf(
    z.object({
      resource: z.string(),
      responseKind: z.object({ kind: z.string() }).nullish(),
      scope: z.string(),
      subresources: listOf(z.object({ subresource: z.string() })),
      ...common,
    }),
  ),
});

/** In all three forms, the preferred version of a group comes first. */
const rootSchema = z.union([
  z.object({
    items: z.array(
      z.object({
        metadata: z.object({ name: z.string().optional() }).optional(),
        versions: listOf(aggregatedVersionSchema),
      }),
    ),
  }),
  z.object({ versions: z.array(z.string()) }),
  z.object({
    groups: z.array(z.object({ versions: listOf(z.object({ groupVersion: z.string() })) })),
  }),
]);

interface ApiVersion {
  apiVersion: string;
  /** Undefined if its server does not respond. */
  entries: Entry[] | undefined;
}

/** Asks the cluster which resources it has. */
export async function discover(client: KubernetesClient, signal: AbortSignal): Promise<Discovery> {
  const roots = await Promise.all(['/api', '/apis'].map((path) => readRoot(client, path, signal)));
  const versions = roots.flat();
  const allVersions = versions.flatMap(resourcesOf);
  const preferred = new Map<string, ServedResource>();
  for (const one of allVersions) if (!preferred.has(one.id)) preferred.set(one.id, one);
  return {
    resources: [...preferred.values()],
    allVersions,
    unavailable: versions.flatMap(({ apiVersion, entries }) => (entries ? [] : apiVersion)),
  };
}

/** The others, such as metrics, are computed for each request. A CRD that is being deleted has no `create`. */
export function isStored({ verbs }: ServedResource): boolean {
  return verbs.includes('list') && (verbs.includes('create') || verbs.includes('delete'));
}

async function readRoot(
  client: KubernetesClient,
  path: string,
  signal: AbortSignal,
): Promise<ApiVersion[]> {
  const root = await getJson(client, { path, accept: AGGREGATED, signal }, rootSchema);
  if ('items' in root) {
    return root.items.flatMap(({ metadata, versions }) =>
      versions.map((version) => fromAggregated(metadata?.name, version)),
    );
  }
  const names =
    'versions' in root
      ? root.versions
      : root.groups.flatMap(({ versions }) => versions.map(({ groupVersion }) => groupVersion));
  return Promise.all(names.map((name) => readVersion(client, name, signal)));
}

function fromAggregated(
  group: string | undefined,
  { version, freshness, resources }: z.infer<typeof aggregatedVersionSchema>,
): ApiVersion {
  const entries = resources.flatMap(({ resource, responseKind, scope, subresources, ...rest }) =>
    [resource, ...subresources.map(({ subresource }) => `${resource}/${subresource}`)].map(
      (name) => ({
        name,
        kind: responseKind?.kind ?? '',
        namespaced: scope === 'Namespaced',
        ...rest,
      }),
    ),
  );
  return {
    apiVersion: group ? `${group}/${version}` : version,
    entries: freshness === 'Stale' ? undefined : entries,
  };
}

async function readVersion(
  client: KubernetesClient,
  apiVersion: string,
  signal: AbortSignal,
): Promise<ApiVersion> {
  try {
    const request = { path: urlOfVersion(apiVersion), signal };
    const list = await getJson(client, request, z.object({ resources: listOf(entrySchema) }));
    return { apiVersion, entries: list.resources };
  } catch (error) {
    const isOfGroup = /^kubernetes\.|^http\.timeout$/.test(toErrorInfo(error).code);
    if (!isOfGroup || groupOf(apiVersion) === '') throw error;
    return { apiVersion, entries: undefined };
  }
}

function resourcesOf({ apiVersion, entries = [] }: ApiVersion): ServedResource[] {
  const group = groupOf(apiVersion);
  const version = apiVersion.replace(/.*\//, '');
  const inGroup = (name: string) => (group === '' ? name : `${name}.${group}`);
  const names = new Set(entries.map(({ name }) => name));
  return entries
    .filter(({ name }) => !name.includes('/'))
    .map(({ name, kind, namespaced, verbs, shortNames }) => ({
      id: inGroup(name),
      apiVersion,
      kind,
      namespaced,
      verbs,
      aliases: [name, kind.toLowerCase(), ...shortNames].flatMap((one) => [
        one,
        inGroup(one),
        inGroup(`${one}.${version}`),
      ]),
      hasStatus: names.has(`${name}/status`),
    }));
}

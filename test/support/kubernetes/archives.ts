import { groupOf, type Resource } from '../../../src/systems/kubernetes/objects/resource';
import {
  FORMAT_NAME,
  type Gap,
  type Header,
  type Summary,
} from '../../../src/systems/kubernetes/archive/layout';
import { ArchiveReader } from '../../../src/systems/kubernetes/archive/reader';
import type { StoredObject } from '../../../src/systems/kubernetes/objects/walkedObject';
import { writeArchive } from '../../../src/systems/kubernetes/archive/writer';
import { pathOf } from '../../../src/systems/kubernetes/objects/paths';
import { stringifyExact } from '../../../src/systems/shared/exactJson';

export interface TestObject {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string; [field: string]: unknown };
  [field: string]: unknown;
}

/** `objectOf('apps/v1/Deployment', 'shop/web', { spec })`, or `objectOf('Namespace', 'shop')` for the core group. */
export function objectOf(
  type: string,
  where: string,
  { metadata, ...fields }: { metadata?: object; [field: string]: unknown } = {},
): TestObject {
  const parts = type.split('/');
  const [name = '', namespace] = where.split('/').reverse();
  return {
    kind: parts.pop() ?? '',
    apiVersion: parts.join('/') || 'v1',
    metadata: { name, ...(namespace !== undefined && { namespace }), ...metadata },
    ...fields,
  };
}

/** Guesses the plural from the kind. */
export function resourceOf({ apiVersion, kind, metadata }: TestObject): Resource {
  const plural = kind.toLowerCase().replace(/ss$/, 'sse').replace(/y$/, 'ie').replace(/s?$/, 's');
  const id = [plural, groupOf(apiVersion)].filter(Boolean).join('.');
  return { id, apiVersion, kind, namespaced: metadata.namespace !== undefined };
}

/** The header of a backup of a whole cluster. */
export function headerOf(objects: readonly TestObject[]): Header {
  return {
    format: FORMAT_NAME,
    version: 1,
    created: '2026-01-02T03:04:05.000Z',
    kubernetesVersion: '1.34.3',
    cluster: { server: 'https://kubernetes.example.com', uid: 'cluster-1' },
    selection: { namespaces: { exclude: [] }, resources: { exclude: [] }, clusterObjects: true },
    moment: { resourceVersion: '100', except: [] },
    resources: [...new Map(objects.map(resourceOf).map((one) => [one.id, one])).values()],
  };
}

export async function kubernetesArchive(
  objects: readonly TestObject[],
  { gaps = [], ...header }: Partial<Header> & { gaps?: Gap[] } = {},
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await writeArchive(
    { ...headerOf(objects), ...header },
    async (add) => {
      for (const object of objects) {
        const { name, namespace } = object.metadata;
        const ref = { resource: resourceOf(object).id, namespace, name };
        await add(ref, Buffer.from(stringifyExact(object)));
      }
      return { gaps };
    },
    (chunk) => void chunks.push(chunk),
  );
  return Buffer.concat(chunks);
}

export interface ArchiveContent extends Summary {
  header: Header;
  /** By path. */
  objects: Map<string, StoredObject>;
}

export async function readArchive(bytes: Buffer): Promise<ArchiveContent> {
  const objects = new Map<string, StoredObject>();
  const reader = new ArchiveReader((stored) => objects.set(pathOf(stored.ref), stored));
  try {
    await reader.push(bytes);
    const { header, summary } = await reader.finish();
    return { header, ...summary, objects };
  } finally {
    reader.destroy();
  }
}

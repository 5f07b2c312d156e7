import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { backOffMs } from '../../../core/util/retry';
import { parseJson } from '../../../core/util/parseJson';
import type { ApiRequest, KubernetesClient } from '../connection/client';
import { kubernetesErrors } from '../errors';
import { type KubernetesObject, MAX_OBJECT_BYTES, parseObject } from '../objects/object';
import { ListSplitter } from './listSplitter';
import { type Resource, urlOf } from '../objects/resource';
import { type ApiResponse, badResponseError } from './responses';

const PAGE_SIZE = 500;
const MAX_PAGES = 20_000;
/** The server of an extension may ignore the page size. */
const MAX_PAGE_OBJECTS = 1_000_000;
const ATTEMPTS = 3;
const MAX_ERROR_BYTES = 64 * 1024;
const METADATA_ONLY =
  'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json';

const pageSchema = z.object({
  metadata: z.object({
    resourceVersion: z.string().optional(),
    continue: z.string().optional(),
    remainingItemCount: z.number().optional(),
  }),
});
const envelopeSchema = pageSchema.extend({ items: z.tuple([]).nullish() });

export interface ListRequest {
  resource: Resource;
  /** Default: all. */
  namespace?: string | undefined;
  /**
   * A resource version. After a compaction, the list then fails with 410, and with 501 if the server ignores it.
   * Default: now.
   */
  at?: string | undefined;
  metadataOnly?: boolean;
  labelSelector?: string;
  signal: AbortSignal;
}

/** @param json the server's bytes, with `kind` and `apiVersion` as in the response for a single object */
export type TakeObject = (object: KubernetesObject, json: Buffer) => Promise<void> | void;

/** Streams all pages of a list. Returns the server's refusal, which may come after some objects. */
export async function listObjects(
  client: KubernetesClient,
  request: ListRequest,
  take: TakeObject,
): Promise<ApiResponse | undefined> {
  const { at } = request;
  let query: ApiRequest['query'] =
    at === undefined ? {} : { resourceVersion: at, resourceVersionMatch: 'Exact' };
  for (let pages = 1; ; pages++) {
    const page = await readPage(client, request, { ...query, limit: String(PAGE_SIZE) }, take);
    if (at !== undefined && 'metadata' in page && page.metadata.resourceVersion !== at) {
      return { status: 501, text: '' };
    }
    // After a compaction, the refusal has a token that continues in the current state.
    const mayContinue = 'status' in page && page.status === 410 && at === undefined;
    const next = mayContinue ? parseJson(page.text, pageSchema) : page;
    const token = next && 'metadata' in next ? next.metadata.continue : undefined;
    if (!token) return 'status' in page ? page : undefined;
    if (token === query['continue'] || pages === MAX_PAGES) {
      throw badResponseError(client, urlOf(request.resource, request));
    }
    query = { continue: token };
  }
}

/** Returns the current version of a list and its approximate length, or the server's refusal. */
export async function probeList(
  client: KubernetesClient,
  request: Pick<ListRequest, 'resource' | 'namespace' | 'signal'>,
): Promise<ApiResponse | { version: string | undefined; count: number }> {
  let count = 0;
  const page = await readPage(client, { ...request, metadataOnly: true }, { limit: '1' }, () => {
    count++;
  });
  if ('status' in page) return page;
  const { resourceVersion, remainingItemCount = 0 } = page.metadata;
  return { version: resourceVersion, count: count + remainingItemCount };
}

async function readPage(
  client: KubernetesClient,
  { resource, namespace, metadataOnly, labelSelector, signal }: ListRequest,
  query: ApiRequest['query'],
  take: TakeObject,
): Promise<ApiResponse | z.infer<typeof pageSchema>> {
  const path = urlOf(resource, { namespace });
  const response = await openPage(client, {
    path,
    query: { ...query, labelSelector },
    ...(metadataOnly && { accept: METADATA_ONLY }),
    signal,
  });
  if ('text' in response) return response;
  const type = { kind: resource.kind, apiVersion: resource.apiVersion };
  const start = Buffer.from(`${JSON.stringify(type).slice(0, -1)},`);
  const splitter = new ListSplitter();
  let count = 0;
  for await (const chunk of response.body) {
    for (const json of splitter.push(chunk)) {
      const object = parseObject(json);
      if (object === undefined || ++count > MAX_PAGE_OBJECTS) throw badResponseError(client, path);
      // Lists of built-in resources name the kind only once.
      if ('kind' in object) await take(object, json);
      else await take({ ...type, ...object }, Buffer.concat([start, json.subarray(1)]));
    }
    if (splitter.isOverLimit) {
      throw kubernetesErrors.badResponse({
        message: `${client.where} responded to ${path} with something other than a list of objects of up to ${MAX_OBJECT_BYTES >> 20} MiB.`,
      });
    }
  }
  const page = parseJson(splitter.envelope, envelopeSchema);
  if (page === undefined) throw badResponseError(client, path);
  return page;
}

/** Tries again after a server error, as happens while etcd elects a leader. */
async function openPage(
  client: KubernetesClient,
  request: ApiRequest,
): Promise<ApiResponse | { body: AsyncIterable<Buffer> }> {
  for (let attempt = 1; ; attempt++) {
    const { status, body } = await client.open(request);
    if (status === 200) return { body };
    let text = '';
    for await (const chunk of body) {
      text += chunk.toString();
      if (text.length > MAX_ERROR_BYTES) break;
    }
    if (status < 500 || attempt === ATTEMPTS) return { status, text };
    await sleep(backOffMs(500, attempt));
  }
}

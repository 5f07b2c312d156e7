import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { parseJson } from '../../../core/util/parseJson';
import { stringifyExact } from '../../shared/exactJson';
import { type JsonObject, textAt } from '../../shared/jsonValues';
import { listObjects } from '../api/list';
import { type Resource, urlOf } from '../objects/resource';
import { type ApiResponse, badResponseError, reasonOf } from '../api/responses';
import type { KubernetesClient } from '../connection/client';
import { type KubernetesObject, parseObject } from '../objects/object';
import { maskedResponse } from './maskedResponse';
import type { ObjectRef } from '../objects/paths';
import { sendWrite } from './startingWebhooks';

export const PARALLEL_REQUESTS = 12;

/** The secrets in `wanted` and `live` are masked in refusals. */
export interface Located {
  ref: ObjectRef;
  resource: Resource;
  wanted?: KubernetesObject;
  live?: KubernetesObject | undefined;
  /** What the cluster has stored at our first and our last write. `Cluster` sets it. */
  written?: [first: KubernetesObject, last: KubernetesObject];
}

const causesSchema = z.object({
  details: z.object({ causes: z.array(z.object({ field: z.string().default('') })) }),
});

const reviewSchema = z.object({ status: z.object({ allowed: z.boolean() }) });

/** The server has responded with an error. That concerns one object, so the restore goes on. */
export class Refusal extends Error {
  readonly status: number;
  /** The invalid fields: `spec.ports[0].nodePort`. */
  readonly fields: string[];

  constructor(response: ApiResponse) {
    super(reasonOf(response));
    this.status = response.status;
    this.fields =
      parseJson(response.text, causesSchema)?.details.causes.map(({ field }) => field) ?? [];
  }
}

/** Returns a refusal instead of throwing it. */
export async function orRefusal<T>(request: Promise<T>): Promise<T | Refusal> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof Refusal) return error;
    throw error;
  }
}

export function uidOf(object: KubernetesObject): string {
  return textAt(object.metadata, 'uid') ?? '';
}

export function isBeingDeleted(object: KubernetesObject | undefined): boolean {
  return textAt(object, 'metadata', 'deletionTimestamp') !== undefined;
}

/** Kubernetes compares the data of a revision byte by byte, so it needs the escapes that Go writes. */
function jsonOf(body: JsonObject): string {
  const text = stringifyExact(body);
  if (body['kind'] !== 'ControllerRevision') return text;
  const escape = (sign: string) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return text.replace(/[<>&\u2028\u2029]/g, escape);
}

/** Reads and writes single objects. Each method throws a `Refusal`, or the errors of the connection. */
export class Cluster {
  /** @param mode a plan has no other access to the cluster than a dry run, so it can't change anything */
  constructor(
    readonly client: KubernetesClient,
    readonly signal: AbortSignal,
    private readonly mode: 'dryRun' | 'write',
  ) {}

  async get({ resource, ref }: Located): Promise<KubernetesObject | undefined> {
    const path = urlOf(resource, ref);
    const response = await this.client.send({ path, signal: this.signal });
    return response.status === 404 ? undefined : this.#objectOf(path, response);
  }

  /** @param keep default: all */
  async list(
    resource: Resource,
    namespace?: string,
    keep?: (object: KubernetesObject) => boolean,
    labelSelector?: string,
  ): Promise<KubernetesObject[]> {
    const objects: KubernetesObject[] = [];
    const request = { resource, namespace, signal: this.signal, ...defined({ labelSelector }) };
    const refusal = await listObjects(this.client, request, (object) => {
      if (keep?.(object) !== false) objects.push(object);
    });
    if (refusal !== undefined && refusal.status !== 404) throw new Refusal(refusal);
    return objects;
  }

  /** False if that is not known. */
  async isDenied(resourceAttributes: Record<string, string>): Promise<boolean> {
    const { text } = await this.client.send({
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      query: { dryRun: 'All' },
      body: JSON.stringify({ spec: { resourceAttributes } }),
      signal: this.signal,
    });
    return parseJson(text, reviewSchema)?.status.allowed === false;
  }

  create(located: Located, body: JsonObject): Promise<KubernetesObject> {
    return this.#write(
      located,
      'POST',
      urlOf(located.resource, { namespace: located.ref.namespace }),
      body,
    );
  }

  /** @param body has the version that it replaces */
  replace(
    located: Located,
    body: JsonObject,
    part: '' | '/status' = '',
  ): Promise<KubernetesObject> {
    return this.#write(located, 'PUT', urlOf(located.resource, located.ref) + part, body);
  }

  /** @param patch as in RFC 7386. A UID or a version in it is a precondition */
  patch(located: Located, patch: JsonObject): Promise<KubernetesObject> {
    return this.#write(
      located,
      'PATCH',
      urlOf(located.resource, located.ref),
      patch,
      'application/merge-patch+json',
    );
  }

  /** Deletes only this version of the object. */
  async delete(
    { resource, ref }: Located,
    live: KubernetesObject,
    propagationPolicy: 'Orphan' | 'Background',
  ): Promise<void> {
    const { uid, resourceVersion } = live.metadata;
    // If there is a body, the server ignores `dryRun` in the query.
    const dryRun = this.mode === 'dryRun' ? ['All'] : [];
    const body = stringifyExact({
      preconditions: { uid, resourceVersion },
      propagationPolicy,
      dryRun,
    });
    const path = urlOf(resource, ref);
    const response = await this.client.send({ method: 'DELETE', path, body, signal: this.signal });
    if (response.status >= 300) throw new Refusal(maskedResponse(response, ref, [live]));
  }

  async #write(
    located: Located,
    method: 'POST' | 'PUT' | 'PATCH',
    path: string,
    body: JsonObject,
    contentType?: string,
  ): Promise<KubernetesObject> {
    const { ref, wanted, live } = located;
    const query = {
      fieldManager: 'cluster-backup',
      // Otherwise the server drops the fields that it does not know.
      fieldValidation: 'Strict',
      dryRun: this.mode === 'dryRun' ? 'All' : undefined,
    };
    const request = {
      method,
      path,
      query,
      body: jsonOf(body),
      ...defined({ contentType }),
    };
    const response = await sendWrite(this.client, { ...request, signal: this.signal });
    if (response.status >= 300)
      throw new Refusal(maskedResponse(response, ref, [body, wanted, live]));
    const stored = this.#objectOf(path, response);
    if (this.mode === 'write') located.written = [located.written?.[0] ?? stored, stored];
    return stored;
  }

  #objectOf(path: string, response: ApiResponse): KubernetesObject {
    if (response.status >= 300) throw new Refusal(response);
    const object = parseObject(response.text);
    if (object === undefined) throw badResponseError(this.client, path);
    return object;
  }
}

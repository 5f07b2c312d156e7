import * as z from 'zod';
import { ifNotFound } from '../../shared/http/jsonApi';
import type { VaultClient } from './client';
import { ifDenied } from './sys';

const mountSchema = z.object({
  type: z.string(),
  options: z.object({ version: z.string().optional() }).nullish(),
});
const mountsSchema = z.object({ data: z.record(z.string(), mountSchema) });
const mountAtSchema = z.object({ data: mountSchema.extend({ path: z.string() }) });
/** `z.record` would drop a field with the name `__proto__`. */
const fields = z.custom<Record<string, unknown>>(
  (value) => typeof value === 'object' && value !== null,
);
const valueSchema = z.object({ data: fields });
const settingsSchema = z.object({
  max_versions: z.number().default(0),
  cas_required: z.boolean().default(false),
  delete_version_after: z.string().default('0s'),
});
const metadataSchema = z.object({
  data: settingsSchema.extend({ current_version: z.number(), custom_metadata: fields.nullish() }),
});
const versionsSchema = z.object({
  data: z.object({
    versions: z.record(z.string(), z.object({ destroyed: z.boolean() })),
  }),
});
export const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

/** One version of a secret. */
export interface KvSecret {
  /** Undefined if there is none, or it is deleted. */
  data: Record<string, unknown> | undefined;
  customMetadata: Record<string, unknown>;
  /** KV 2 only. A missing secret has the defaults. */
  settings?: Record<string, string | number | boolean>;
  /** 0 if the secret never existed, and in KV 1. */
  version: number;
}

export const urlOf = (path: string) => `/v1/${path.split('/').map(encodeURIComponent).join('/')}`;

/** @param path `sys/mounts` or `sys/auth`, after any namespace */
export async function listMounts(client: VaultClient, path: string, signal: AbortSignal) {
  const request = { path: urlOf(path), purpose: `list ${path}`, signal };
  return Object.entries((await client.get(request, mountsSchema)).data);
}

/** One KV secrets engine. The name of a secret starts with the path of the mount. */
export class KvMount {
  private constructor(
    readonly client: VaultClient,
    readonly path: string,
    readonly isVersioned: boolean,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns undefined for another secrets engine. */
  static of(
    client: VaultClient,
    { path, type, options }: z.infer<typeof mountAtSchema>['data'],
    signal: AbortSignal,
  ): KvMount | undefined {
    if (type !== 'kv' && type !== 'generic') return undefined;
    return new KvMount(client, path, options?.version === '2', signal);
  }

  /** Asks as "vault kv" does. Vault does not tell a missing mount from one that the token may not use. */
  static async find(
    client: VaultClient,
    name: string,
    signal: AbortSignal,
  ): Promise<KvMount | undefined> {
    const parts = name.split('/');
    // The name can start with a namespace. The last two parts are at least the mount and the secret.
    for (let depth = 0; depth <= Math.max(0, parts.length - 2); depth++) {
      const namespace = [...parts.slice(0, depth), ''].join('/');
      const path = urlOf(`${namespace}sys/internal/ui/mounts/${name.slice(namespace.length)}`);
      const reply = await client
        .get({ path, purpose: `find the mount of ${name}`, signal }, mountAtSchema)
        .catch(ifNotFound)
        .catch(ifDenied);
      if (reply !== undefined)
        return KvMount.of(client, { ...reply.data, path: namespace + reply.data.path }, signal);
    }
    return undefined;
  }

  /** The path in the API and in policies. */
  apiPath(part: 'data' | 'metadata' | 'undelete', name: string): string {
    return this.isVersioned ? `${this.path}${part}/${name.slice(this.path.length)}` : name;
  }

  /** @param wanted a version of KV 2; default: the newest */
  async read(name: string, wanted?: number): Promise<KvSecret> {
    const path = this.apiPath('data', name);
    if (!this.isVersioned)
      return { data: (await this.#get(path, valueSchema))?.data, customMetadata: {}, version: 0 };
    const metadata = (await this.#get(this.apiPath('metadata', name), metadataSchema))?.data;
    const version = wanted ?? metadata?.current_version ?? 0;
    const value = await this.#get(path, z.object({ data: valueSchema }), `?version=${version}`);
    return {
      data: value?.data.data,
      customMetadata: metadata?.custom_metadata ?? {},
      settings: settingsSchema.parse(metadata ?? {}),
      version,
    };
  }

  /** Returns the versions that are not destroyed, newest first. A deleted one can be undeleted. */
  async keptVersions(name: string): Promise<number[]> {
    if (!this.isVersioned) return [];
    const reply = await this.#get(this.apiPath('metadata', name), versionsSchema);
    return Object.entries(reply?.data.versions ?? {})
      .flatMap(([version, { destroyed }]) => (destroyed ? [] : Number(version)))
      .sort((a, b) => b - a);
  }

  /** Returns the full names in a folder. The name of a folder ends with a slash. */
  async list(folder: string): Promise<string[]> {
    const reply = await this.#get(this.apiPath('metadata', folder), listSchema, '?list=true');
    return reply?.data.keys.map((key) => folder + key) ?? [];
  }

  /** KV 2 refuses the write unless `cas` is still the newest version. */
  write(name: string, data: KvSecret['data'], cas: number): Promise<void> {
    return this.#post(
      this.apiPath('data', name),
      this.isVersioned ? { data, options: { cas } } : data,
    );
  }

  writeMetadata(name: string, customMetadata: KvSecret['customMetadata']): Promise<void> {
    return this.#post(this.apiPath('metadata', name), { custom_metadata: customMetadata });
  }

  writeSettings(name: string, settings: KvSecret['settings']): Promise<void> {
    return this.#post(this.apiPath('metadata', name), settings);
  }

  undelete(name: string, version: number): Promise<void> {
    return this.#post(this.apiPath('undelete', name), { versions: [version] });
  }

  #get<T extends z.ZodType>(path: string, schema: T, query = '') {
    const request = {
      path: urlOf(path) + query,
      purpose: `read ${path}`,
      exact: true,
      signal: this.signal,
    };
    return this.client.get(request, schema).catch(ifNotFound);
  }

  async #post(path: string, body: unknown): Promise<void> {
    const request = {
      path: urlOf(path),
      purpose: `write ${path}`,
      exact: true,
      signal: this.signal,
    };
    await this.client.send({ ...request, method: 'POST', body }, z.unknown());
  }
}

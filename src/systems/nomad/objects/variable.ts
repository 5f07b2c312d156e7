import * as z from 'zod';
import { type Access, type LiveObject, MISSING, type NomadObject } from './object';

export const variableSchema = z.object({
  Namespace: z.string().min(1),
  /** Nomad's own rule. It also keeps the path from leading to another endpoint. */
  Path: z.string().regex(/^[\w~/-]+$/),
  ModifyIndex: z.number(),
  Items: z.record(z.string(), z.string()).nullish(),
  Lock: z.object({}).nullish(),
});

const LOCKED = { reason: 'It is locked. Try again after the lock is released.' };
const NO_WAY_BACK = {
  reason:
    "The safety backup has no key for it, so its deletion can't be undone. Delete it with Nomad.",
};

export class Variable implements NomadObject {
  readonly namespace: string;
  readonly index: number;
  readonly deletion: NomadObject['deletion'];
  readonly #path: string;

  constructor(private readonly stored: z.infer<typeof variableSchema>) {
    this.namespace = stored.Namespace;
    this.index = stored.ModifyIndex;
    if (stored.Lock) this.deletion = { obstacle: LOCKED };
    else this.deletion = stored.Items === undefined ? { obstacle: NO_WAY_BACK } : {};
    this.#path = `/v1/var/${stored.Path}`;
  }

  async compare(access: Access, hasNamespace: boolean): Promise<LiveObject> {
    const { Items, Lock } = this.stored;
    if (!Items || Object.keys(Items).length === 0) {
      const reason =
        Items === undefined
          ? "The backup has no key that decrypts it. Restore the whole backup into servers that have the cluster's keyring."
          : 'It has no items: it was only used as a lock.';
      return { ...MISSING, obstacle: { reason } };
    }
    const reason = Lock ? 'Its lock is not restored.' : undefined;
    const live = hasNamespace
      ? await access.client.find(this.#path, variableSchema, this.#question(access, 'read'))
      : undefined;
    if (live === undefined) return { ...MISSING, reason };
    const differences = itemDifferences(Items, live.Items ?? {});
    const obstacle = live.Lock ? LOCKED : undefined;
    return {
      index: live.ModifyIndex,
      same: differences.length === 0,
      differences,
      reason,
      obstacle,
    };
  }

  write(access: Access, index: number): Promise<boolean> {
    const { Namespace, Path, Items } = this.stored;
    return this.#checkAndSet(access, index, { Namespace, Path, Items });
  }

  delete(access: Access): Promise<boolean> {
    return this.#checkAndSet(access, this.index, undefined);
  }

  /** The body of a 409 has the current items, so it must never become an error. */
  async #checkAndSet(access: Access, index: number, body: object | undefined): Promise<boolean> {
    const question = this.#question(access, body ? 'write' : 'destroy');
    const query = { ...question.query, cas: String(index) };
    const { status } = await access.client.send(body ? 'PUT' : 'DELETE', this.#path, body, {
      ...question,
      query,
      accept: [409],
    });
    return status !== 409;
  }

  #question({ signal }: Access, capability: string) {
    const { namespace } = this;
    const needs = `the capability "${capability}" for that variable in the namespace "${namespace}"`;
    return {
      purpose: `${capability} the variable "${this.stored.Path}"`,
      needs,
      signal,
      query: { namespace },
    };
  }
}

function itemDifferences(before: Record<string, string>, now: Record<string, string>): string[] {
  const names = Object.keys(before);
  const common = names.filter((name) => Object.hasOwn(now, name));
  const groups = {
    'other value': common.filter((name) => before[name] !== now[name]),
    'only in the backup': names.filter((name) => !Object.hasOwn(now, name)),
    'only in the cluster': Object.keys(now).filter((name) => !Object.hasOwn(before, name)),
  };
  return Object.entries(groups).flatMap(([text, items]) => items.map((name) => `${name}: ${text}`));
}

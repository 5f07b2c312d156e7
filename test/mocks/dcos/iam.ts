import { generateKeyPair, type KeyObject, randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { promisify } from 'node:util';
import * as z from 'zod';
import type { DcosRequest } from './contract';
import { signJwt, verifyJwt } from './jwt';

export type Permission = 'dcos:adminrouter:ops:system-backup' | 'dcos:adminrouter:service:marathon';

interface Account {
  id: string;
  password?: string;
  publicKey?: KeyObject;
  /** `superuser` has all permissions. */
  may: 'superuser' | readonly Permission[];
}

const loginSchema = z.union([
  z.strictObject({ uid: z.string(), password: z.string() }),
  z.strictObject({ uid: z.string(), token: z.string() }),
]);

const makeKey = () => promisify(generateKeyPair)('rsa', { modulusLength: 2048 });

type KeyPair = Record<'publicKey' | 'privateKey', KeyObject>;

/** RSA keys are slow to make, so all mocks of a process share them. A mock still accepts only its own tokens. */
let sharedKeys: Promise<[KeyPair, KeyPair]> | undefined;

/** Accounts, permissions and tokens. Tokens are JWTs signed with RS256. */
export class Iam {
  /** The IDs of the issued tokens. */
  readonly #issued = new Set<string>();

  private constructor(
    private readonly accounts: readonly Account[],
    private readonly key: { privateKey: KeyObject; publicKey: KeyObject },
    /** PEM. */
    readonly servicePrivateKey: string,
  ) {}

  static async make(service: string, people: readonly Account[]): Promise<Iam> {
    const [own, account] = await (sharedKeys ??= Promise.all([makeKey(), makeKey()]));
    const pem = account.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    const accounts = [
      ...people,
      { id: service, publicKey: account.publicKey, may: 'superuser' as const },
    ];
    return new Iam(accounts, own, pem);
  }

  /** Returns a token for the JSON body of a login, or undefined if the login is refused. */
  async logIn(body: string, seconds: number): Promise<string | undefined> {
    const asked = loginSchema.safeParse(tryParseJson(body));
    if (!asked.success) return undefined;
    const { data } = asked;
    const account = this.accounts.find(({ id }) => id === data.uid);
    if (account === undefined) return undefined;
    const isValid =
      'password' in data
        ? account.password !== undefined && account.password === data.password
        : account.publicKey !== undefined &&
          verifyJwt(data.token, account.publicKey)?.['uid'] === data.uid;
    return isValid ? this.token(account.id, seconds) : undefined;
  }

  token(uid: string, seconds: number): Promise<string> {
    const jti = randomUUID();
    this.#issued.add(jti);
    return Promise.resolve(signJwt({ uid, jti }, this.key.privateKey, seconds));
  }

  revokeAll(): void {
    this.#issued.clear();
  }

  /** Returns the request's user, or undefined without a valid token. A header takes precedence over a cookie. */
  authenticate(headers: IncomingHttpHeaders): Promise<string | undefined> {
    const { jti, uid } = verifyJwt(readCredentials(headers).token ?? '', this.key.publicKey) ?? {};
    return Promise.resolve(this.#issued.has(String(jti)) ? String(uid) : undefined);
  }

  may(user: string, permission: Permission): boolean {
    const account = this.accounts.find(({ id }) => id === user);
    return account?.may === 'superuser' || account?.may.includes(permission) === true;
  }
}

/** Returns the token of a request, and how it was sent. */
export function readCredentials(headers: IncomingHttpHeaders): {
  auth: DcosRequest['auth'];
  token?: string;
} {
  const { authorization, cookie = '' } = headers;
  if (authorization !== undefined) {
    const [, kind, token] = /^(token=|Bearer )\s*(\S+)$/.exec(authorization) ?? [];
    if (token === undefined) return { auth: 'none' };
    return { auth: kind === 'token=' ? 'token' : 'bearer', token };
  }
  const [, token] = /(?:^|;\s*)dcos-acs-auth-cookie=([^;\s]+)/.exec(cookie) ?? [];
  return token === undefined ? { auth: 'none' } : { auth: 'cookie', token };
}

export function tryParseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

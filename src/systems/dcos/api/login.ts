import { sign } from 'node:crypto';
import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { parseJson } from '../../../core/util/parseJson';
import type { HttpSettings } from '../../shared/http/client';
import { type ApiErrors, postLogin } from '../../shared/http/jsonApi';
import { sharedTokenCache, type Token, TokenCache } from '../../shared/http/tokenCache';
import { dcosErrors } from '../errors';
import { dcosErrorText } from './apiSchemas';

/** How long before its expiry a token is renewed. A token is valid for 5 days by default. */
const RENEW_MARGIN_MS = 60_000;
/** How long the login token of a service account is valid. The DC/OS command line uses the same time. */
const LOGIN_TOKEN_SECONDS = 300;

const loginSchema = z.looseObject({ token: z.string().min(1).max(65_536) });

/** Provides tokens: logs in on first use, and again before the token expires. A configured token is used as it is. */
export function dcosTokenKeeper(target: DcosTarget): TokenCache {
  const { login, http } = target;
  if (login.kind === 'token') {
    // The cluster's clock decides whether the token has expired.
    return new TokenCache(() => Promise.resolve({ value: login.token }), 0);
  }
  const credentials = [JSON.stringify(http), JSON.stringify(login)];
  return sharedTokenCache(
    credentials,
    () => new TokenCache(() => logIn(target, login), RENEW_MARGIN_MS),
  );
}

/**
 * `POST /acs/api/v1/auth/login` (pages/mesosphere/dcos/2.1/security/ent/iam-api of the vendor's documentation).
 *
 * @throws `dcos.badLogin`, `dcos.failed`, `dcos.notDcos`, `http.*`
 */
async function logIn(
  { http }: DcosTarget,
  login: Exclude<DcosLogin, { kind: 'token' }>,
): Promise<Token> {
  const secret = login.kind === 'password' ? login.password : login.privateKey;
  const { uid } = login;
  const body =
    login.kind === 'password'
      ? { uid, password: login.password }
      : { uid, token: signLoginToken(uid, login.privateKey, Date.now()) };
  const secrets = [secret, ...('token' in body ? [body.token] : [])];
  const target = {
    http,
    errors: loginErrors(login),
    parseErrorMessage: dcosErrorText,
    who: `"${uid}"`,
    secrets,
  };
  const { token } = await postLogin(target, { path: '/acs/api/v1/auth/login', body }, loginSchema);
  return { value: token, ...defined({ expires: tokenExpiryOf(token) }) };
}

function loginErrors(login: DcosLogin): ApiErrors {
  const next =
    login.kind === 'serviceAccount'
      ? 'Check the ID of the service account and its key, and the clock of this machine: a login is valid for 5 minutes.'
      : undefined;
  const badLogin: ApiErrors['denied'] = (occurrence) =>
    dcosErrors.badLogin({ ...occurrence, ...defined({ next }) });
  return {
    denied: badLogin,
    refused: badLogin,
    unknown: dcosErrors.notDcos,
    limited: dcosErrors.limited,
    failed: dcosErrors.failed,
    notApi: dcosErrors.notDcos,
  };
}

/**
 * Creates the login token of a service account: a JWT (RS256) with `uid` and `exp`, signed with its private key.
 *
 * @param pem private key, PKCS #8 or PKCS #1
 * @param now milliseconds since 1970
 */
export function signLoginToken(uid: string, pem: string, now: number): string {
  const claims = { uid, exp: Math.floor(now / 1000) + LOGIN_TOKEN_SECONDS };
  const signed = [{ alg: 'RS256', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), pem).toString('base64url')}`;
}

/** Returns when a token expires, in milliseconds since 1970, or undefined if it has no expiry. */
export function tokenExpiryOf(token: string): number | undefined {
  const claims = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString();
  const parsed = parseJson(claims, z.object({ exp: z.number() }));
  return parsed && parsed.exp * 1000;
}

/** The credentials. Contains secrets: never log it. */
export type DcosLogin =
  | { kind: 'password'; uid: string; password: string }
  | { kind: 'serviceAccount'; uid: string; privateKey: string }
  | { kind: 'token'; token: string };

/** The address and credentials of a cluster. Contains secrets: never log it. */
export interface DcosTarget {
  http: HttpSettings;
  login: DcosLogin;
  /** Milliseconds that a backup or restore may go without a change. */
  silence: number;
}

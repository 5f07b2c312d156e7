import { type KeyLike, sign, verify } from 'node:crypto';

type Claims = Record<string, unknown>;

/** Header (0) or claims (1) of a JWT, unverified. */
export function jwtPart(token: string, index: 0 | 1): Claims {
  return JSON.parse(Buffer.from(token.split('.')[index] ?? '', 'base64url').toString()) as Claims;
}

/** @param seconds until it expires; never, if left out */
export function signJwt(claims: Claims, key: KeyLike, seconds?: number): string {
  const exp = seconds === undefined ? undefined : Math.floor(Date.now() / 1000) + seconds;
  const encode = (part: Claims) => Buffer.from(JSON.stringify(part)).toString('base64url');
  const signed = `${encode({ alg: 'RS256', typ: 'JWT' })}.${encode({ ...claims, exp })}`;
  return `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
}

/** The claims of a JWT that is signed with RS256 and expires in the future. */
export function verifyJwt(token: string, key: KeyLike): Claims | undefined {
  const [, signed = '', signature = ''] = /^([\w-]+\.[\w-]+)\.([\w-]+)$/.exec(token) ?? [];
  if (!verify('sha256', Buffer.from(signed), key, Buffer.from(signature, 'base64url')))
    return undefined;
  const claims = jwtPart(token, 1);
  const isValid = jwtPart(token, 0)['alg'] === 'RS256' && Number(claims['exp']) > Date.now() / 1000;
  return isValid ? claims : undefined;
}

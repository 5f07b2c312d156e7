/** What a name says about its value. `ifRandom`: names such as `key` have secrets and ordinary values alike. */
export type Secrecy = 'secret' | 'ifRandom';

/** Each name with a `Secrecy` contains one of these. */
export const NAME_HINT =
  /pass|pw(?:d|\b|_)|secret|token|cred|key|auth|psk|jwt|cookie|encrypt|salt|sig\b|signature|hook|private/i;

/* These expressions get a name in lower case, with `_` between its words. */
const SECRET_WORD =
  /(?:pass(?:w(?:or)?d|phrase|code)|pwd|secret|token|credential|(?:api|access|account|app|private|priv|secret|shared|sign(?:ing)?|(?:en|de)crypt(?:ion)?|master|auth|hmac|jwt|ssh|tls|ssl|gossip|unseal|unlock|licen[sc]e)_?key)s?(?=_|$)/g;
const SECRET_LAST_WORD =
  /(?:(?<!by|com|sur|(?:proxy|cgi|wsgi|grpc|memcached|first|second|render)_)pass|(?:^|_|bind|root|admin)pw|(?:^|_)(?:creds|psk|jwt|authorization|cookie)|^encrypt|masterauth|(?:basic|digest)_?auth(?:_users)?)$/;
const AMBIGUOUS_LAST_WORD =
  /(?:key|auth|salt|hook(?:_ur[il])?|(?:^|_)(?:sig|signature|private))s?$/;
const IN_ENVIRONMENT = /^[A-Z\d_]+_(PASS|KEYS?|AUTH|SALT)\d*(_[A-Z\d_]+)?$/;
const ORDINARY_KEY =
  /(?:^|_)(?:cache|foreign|gpg|group|hash|hot|idempotency|index|label|lock|object|partition|primary|pub|public|publishable|range|routing|shard|site|sort|topology|unique)_?keys?$/;
/** After the word for a secret, these make the name that of a fact about it: `token_ttl`, `secretName`. */
const FACT =
  /_(?:accessor|age|alg|algorithm|at|attempt|audience|backend|bit|claim|cmd|command|comment|count|day|description|dir|directory|driver|duration|enabled?|encoder|encoding|encryption|endpoint|engine|env|expir[a-z]+|field|file|filename|folder|format|from|header|host|id|interval|issuer|kind|label|len|length|lifetime|limit|locality|location|manager|max|mb|method|min|minute|mode|mount|name|namespace|param|path|pattern|period|policy|port|prefix|provider|ref|regex|required|reset|rotation|scheme|scope|second|selector|server|service|size|source|stdin|store|strength|time|timeout|ttl|type|ur[il]|usage|user|username|validity|var|version)s?(?:_|$)/;
const SWITCH_OR_REFERENCE =
  /^(?:allow|ask|checksum|disable|enable|existing|max|min|no|num|skip|use)_/;

function wordsOf(name: string): string {
  const spaced = name.replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/g, ' ');
  return (spaced.toLowerCase().match(/[a-z]+/g) ?? []).join('_');
}

/** For the name of a field, a variable or an option. */
export function secrecyOf(name: string): Secrecy | undefined {
  if (!NAME_HINT.test(name)) return undefined;
  const words = wordsOf(name);
  if (SWITCH_OR_REFERENCE.test(words) || ORDINARY_KEY.test(words)) return undefined;
  if (SECRET_LAST_WORD.test(words) || words.endsWith('secret_id')) return 'secret';
  const last = [...words.matchAll(SECRET_WORD)].at(-1);
  if (last !== undefined && !FACT.test(words.slice(last.index + last[0].length))) return 'secret';
  // In an environment, these words are hardly used for anything else.
  const [, word, rest = ''] = IN_ENVIRONMENT.exec(name) ?? [];
  if (word !== undefined && !FACT.test(rest.toLowerCase()))
    return word === 'PASS' || !/[A-Z]/.test(rest) ? 'secret' : 'ifRandom';
  return AMBIGUOUS_LAST_WORD.test(words) ? 'ifRandom' : undefined;
}

/** Such as `name` or `id`, whose value may look random, but is no secret. */
export function namesFact(name: string): boolean {
  return FACT.test(`_${wordsOf(name).split('_').at(-1)}`);
}

/** For the path of a key. All below a folder such as `secrets/` is secret. */
export function secrecyOfPath(path: string): Secrecy | undefined {
  if (!NAME_HINT.test(path)) return undefined;
  const all = path.split('/').slice(1).map(secrecyOf);
  if (all.includes('secret') || path.endsWith('.key')) return 'secret';
  return all.includes('ifRandom') ? 'ifRandom' : undefined;
}

const MAX_SECRET_FILE_BYTES = 16 * 1024;
const CREDENTIALS_FILE = /(?:\.(?:key|p12|pfx|jks|pgpass|erlang\.cookie)|\/g?shadow-?)$/;

/** Whether a file is nothing but a secret, such as `db_password.txt`. Its content has no name that would tell. */
export function isSecretFile(path: string, size: number): boolean {
  if (size === 0 || size > MAX_SECRET_FILE_BYTES) return false;
  if (CREDENTIALS_FILE.test(path)) return true;
  const name = path.slice(path.lastIndexOf('/') + 1).replace(/^\.|\.txt$/g, '');
  return !name.includes('.') && name !== 'passwd' && secrecyOf(name) === 'secret';
}

import { skimText } from '../util/textEncoding';
import { matchAt } from './quotes';
import { isHarmless, looksRandom, type Span } from './values';

/**
 * A secret that its form or its command gives away. The last group of the pattern is the secret, and ends the match. It
 * contains no double quote, so that JSON stays valid. What can fail is bounded, so that the time is linear.
 */
interface Shape {
  /** Cheaper to look for than the pattern. Case is ignored. */
  hint: RegExp;
  pattern: RegExp;
  isSecret?: (value: string, hasSecrets: (text: string) => boolean) => boolean;
}

const r = String.raw;
/** Not `\s`, which matches a byte of some characters in UTF-8. */
const BLANK = r`\0-\x20`;
/** What separates two arguments in a shell, in JSON or in YAML. */
const GAP = r`(?:["']?,[${BLANK}]{0,80}["']|["']?\r?\n[ \t]{0,80}- +["']?|[ =]["']?)`;
const ARGUMENT = r`((?<=')[^'"\\\n]+|[^${BLANK}"'\\,:\]}-][^${BLANK}"'\\]*)`;

/** An option that is a password only for these programs. */
function option(programs: string, flag: string): Shape {
  const command = r`(?<=\b(?:${programs})[${BLANK}"'][^|;&]{0,300})`;
  return {
    hint: new RegExp(programs),
    pattern: new RegExp(r`(?<=[ "'])(?=-[a-z])(?=${flag})${command}${flag}${ARGUMENT}`, 'g'),
  };
}

const isEncodedSecret: Shape['isSecret'] = (value, hasSecrets) =>
  hasSecrets(skimText(Buffer.from(value, 'base64')));

const SHAPES: readonly Shape[] = [
  // The password in an address may contain `@`, and in practice also `/`. A port or a digest is none.
  {
    hint: /@/,
    pattern: new RegExp(
      r`\/\/[^${BLANK}/:"'\\]{0,100}:(?!\d{1,5}[/?#,])(?!\/)([^${BLANK}/"\\]{1,500}|[^${BLANK}"\\@:]{1,200})(?=@(?!sha256:))`,
      'g',
    ),
  },
  { hint: /@/, pattern: /:\/\/([\w-]{16,200})(?=@)/g, isSecret: looksRandom },
  // The drivers of Go for MySQL, and of Oracle.
  {
    hint: /@/,
    pattern: new RegExp(r`:([^${BLANK}:"\\]{1,200})(?=@(?:tcp|unix)\()`, 'g'),
  },
  { hint: /@/, pattern: /:(?:thin|oci):\w{1,100}\/([^@"\\\n]{1,200})(?=@)/g },
  {
    hint: /hook/,
    pattern:
      /(?:hooks\.slack\.com\/\w{1,20}|discord(?:app)?\.com\/api\/webhooks|webhook\.office\.com)\/([\w/@.-]+)/g,
  },
  // The tokens of well-known services.
  {
    hint: /[kpousrct]_(?:live|test|pat)_|gh[opusr]_|whsec_|glpat-|xox[abprs]-|hv[sbr]\.|SWM[TK]|sk-|npm_|AIza|secret/,
    pattern:
      /(?<![\w\\])((?:[sr]k_(?:live|test)_|whsec_|github_pat_|dckr_pat_|glpat-|xox[abprs]-|SWM(?:TKN|KEY)-1-|AGE-SECRET-KEY-1)[\w+/-]{8,}|(?:gh[opusr]_|npm_|hv[sbr]\.|sk-(?:proj-|ant-api\d\d-)?|AIza)(?=[\w-]{30})(?=[\w-]{0,30}[A-Z])[\w-]+)/g,
  },
  // A JSON web token, and the hash of a password.
  { hint: /eyJ/, pattern: /(?<![\w-])(eyJ[\w-]{8,}\.eyJ[\w-]{8,}\.[\w-]*)/g },
  {
    hint: /\$(?:2[aby]|apr1|[156y]|argon2\w*)\$/,
    pattern: /\$(?:2[aby]|apr1|argon2i?d?|(?<=:\$)[156y])\$\$?([\w./$=,+]{4,})/g,
  },
  { hint: /Bearer/, pattern: /\bBearer +((?=[\w.~+/-]{0,40}\d)[\w.~+/-]{6,}=*)/g },
  { hint: /identified/, pattern: /\bidentified (?:with \S{1,60} )?(?:by|as) '([^'"\\\n]+)/gi },
  { hint: /pass/, pattern: new RegExp(r`\blogin [^${BLANK}]{1,100} password ${ARGUMENT}`, 'g') },
  option('mysql(?:admin|check|dump|import|sh)?|mariadb(?:-[a-z]+)?', `-p'?`),
  option('redis-cli|valkey-cli', `-a${GAP}`),
  option('sshpass|mongo(?:sh|dump|restore)|docker login', `-p${GAP}`),
  option('curl|etcdctl', r`(?:-u|--user)${GAP}?[^${BLANK}:"]{1,100}:`),
  // Base64: a block of PEM, and the data of a swarm's config.
  { hint: /LS0tLS1CRUdJTi/, pattern: /\b(LS0tLS1CRUdJTi[\w+/]+=*)/g, isSecret: isEncodedSecret },
  { hint: /"Data"/, pattern: /"Data": ?"([\w+/]+=*)/g, isSecret: isEncodedSecret },
];

const HINTED = SHAPES.map((shape) => ({ ...shape, hint: new RegExp(shape.hint, 'i') }));

export const SHAPE_HINT = [...new Set(SHAPES.map(({ hint }) => hint.source))].join('|');

const PRIVATE_KEY =
  /-----BEGIN [A-Z\d ]{0,30}PRIVATE KEY(?: BLOCK)?-----(?:[ \t\r\n]|\\{1,8}[rn]){0,200}((?:[^"-]|-(?!----)){0,65536})/g;
const TRAILING_SPACE = /(?<=((?:[ \t\r\n]|\\{1,8}[rn]|\\){0,200}))/y;
const NEXT_LINE_IN_LIST = /(?:\\[rn]){0,2}",\s{0,200}"(?!-)([\w +/=:,-]*)/y;

/** The first and the last line of a key stay visible. */
function* privateKeys(text: string): Generator<Span> {
  for (const { 0: all, 1: body = '', index } of text.matchAll(PRIVATE_KEY)) {
    const end = index + all.length;
    const space = matchAt(TRAILING_SPACE, text, end)?.[1] ?? '';
    if (space.length < body.length) yield [end - body.length, end - space.length];
    for (let at = end, line; (line = matchAt(NEXT_LINE_IN_LIST, text, at));) {
      at += line[0].length;
      yield [at - (line[1]?.length ?? 0), at];
    }
  }
}

export function hasPrivateKey(bytes: Buffer): boolean {
  return !privateKeys(skimText(bytes)).next().done;
}

/** @param hasSecrets looks into a decoded value */
export function* shapedSecrets(
  text: string,
  hasSecrets: (text: string) => boolean,
): Generator<Span> {
  if (text.includes('PRIVATE KEY')) yield* privateKeys(text);
  for (const { hint, pattern, isSecret } of HINTED) {
    if (!hint.test(text)) continue;
    for (const { 0: all, 1: value = '', index } of text.matchAll(pattern)) {
      const end = index + all.length;
      // The start of a template or a command, whose rest follows a space.
      if (isHarmless(value) || /^(?:\{\{|\$\()/.test(value)) continue;
      if (isSecret?.(value, hasSecrets) !== false) yield [end - value.length, end];
    }
  }
}

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { compileFunction } from 'node:vm';
import fc from 'fast-check';
import * as z from 'zod';
import { draftZod } from '../../../../src/cli/launch/draftZod';
import * as parse from '../../../../src/core/config/parse';
import { manifestSchema } from '../../../../src/core/manifest';
import * as registry from '../../../../src/systems/registry';

/** Loads the product's files again, with drafts in place of zod, as a listing does. */
function withDrafts() {
  const state = { usedZod: false };
  const drafts = draftZod(() => ((state.usedZod = true), z));
  const getters = Object.keys(z).map((name) => [
    name,
    { get: (): unknown => Reflect.get(drafts, name), enumerable: true },
  ]);
  const zod = Object.create(null, Object.fromEntries(getters) as PropertyDescriptorMap) as object;
  const loaded = new Map<string, { exports: unknown }>();
  const loaderFor = (from: NodeJS.Require) => (name: string) => {
    if (!name.startsWith('.')) return name === 'zod' ? zod : (from(name) as unknown);
    const file = from.resolve(name);
    const module = loaded.get(file) ?? { exports: {} };
    if (!loaded.has(file)) {
      loaded.set(file, module);
      const run = compileFunction(readFileSync(file, 'utf8'), ['module', 'require']);
      run.call(undefined, module, loaderFor(createRequire(file)));
    }
    return module.exports;
  };
  const load = (path: string): unknown => loaderFor(require)(`../../../../src/${path}`);
  return { state, load };
}

const TIME = '2026-12-18T04:00:53.193Z';
const CHECKED = { at: TIME, by: '0.1.0', result: 'damaged', code: 'a.b', message: 'text' };
const MANIFEST = {
  version: 1,
  id: '01MA3MYNE9VXKZCMPH8TFB4RD1',
  cluster: 'prod',
  system: { kind: 'consul', version: '1.8.7' },
  format: 'consul',
  file: 'a.snap',
  source: { node: 'a' },
  scope: { parts: ['a'], only: [{ kind: 'a', name: 'b' }], whole: true },
  origin: { kind: 'manual' },
  created: TIME,
  finished: TIME,
  bytes: 1554,
  sha256: { stored: 'a'.repeat(64) },
  encryption: { kind: 'openpgp', keyIds: ['a'] },
  snapshot: { index: 10, time: TIME },
  counts: { KVS: 1 },
  notes: ['o=username=a,password=secret'],
  incomplete: ['a'],
  verification: { ...CHECKED, of: 'stored' },
  drill: { ...CHECKED, seconds: 1.5, restored: { key: 1 } },
  copies: [{ at: '/a', made: TIME, verified: 'checksum' }],
  fromLaterVersion: true,
};

const schedules = [{ interval: '1d', count: 7 }];
const CONFIG = {
  vault: '/vault',
  encryption: { passphrase: { secret: 'backups' } },
  copies: ['/usb', { to: 's3://bucket/a', keep: { manualCount: 1, schedules } }],
  drill: { every: '2w' },
  policy: { schedules, at: '02:30', retries: 20, timeZone: 'UTC', verify: { every: '1w' } },
  clusters: {
    a: { system: 'consul', address: 'a:8500', token: { env: 'A' }, timeouts: { idle: 5 } },
    b: { system: 'swarm', host: 'ssh://a', encryption: { publicKeys: ['a.asc'] } },
    c: { system: 'ucp', host: 'ssh://a', encryption: 'none' },
    d: { system: 'dcos', address: 'https://dcos.example.com', token: { env: 'A' } },
    e: {
      system: 'upsun',
      project: 'abcdefgh',
      environments: ['main'],
      token: { env: 'A' },
      policy: { schedules: [] },
    },
    f: {
      system: 'consul',
      policy: { notices: [{ command: ['a'] }, { webhook: 'https://example.com/a' }] },
    },
  },
};

/** Values at the edges of the schemas' rules, as JSON. An empty text deletes the field. */
const EDGES = [
  '',
  'null',
  'true',
  '0',
  '-0',
  '-1',
  '0.5',
  '1',
  '21',
  '86401',
  '1e16',
  '1e999',
  '[]',
  '[""]',
  '[1]',
  '{}',
  '{"__proto__":1}',
  '{"constructor":1}',
  '{"env":"$A"}',
  ...['', ' ', 'none', 'ok', '1d', 'a/b', '😀', '25:00'].map((text) => `"${text}"`),
  ...['https://a:99999', 'https://A.b/../c', ' https://a', 'ftp://a', 'http://1.2.3.4.5'].map(
    (url) => `"${url}"`,
  ),
  ...['2026-02-30T00:00:00.000Z', '2026-01-01T24:00:00.000Z', '2026-01-01T01:00:00+01:00'].map(
    (time) => `"${time}"`,
  ),
];

/** Returns each JSON text in which one value is replaced, or one object has another field. */
function variants(value: unknown, edge: string): string[] {
  if (typeof value !== 'object' || value === null) return [edge];
  const isList = Array.isArray(value);
  const member = (name: string, text: string) => (isList || !text ? text : `"${name}":${text}`);
  const join = (all: string[]) =>
    (isList ? '[$]' : '{$}').split('$').join(all.filter(Boolean).join());
  const entries = Object.entries(value);
  const members = entries.map(([name, one]) => member(name, JSON.stringify(one)));
  const changed = entries.flatMap(([name, one], at) =>
    variants(one, edge).map((text) =>
      join(members.map((old, i) => (i === at ? member(name, text) : old))),
    ),
  );
  return [edge, join([...members, member('other', edge)]), ...changed];
}

/** Also compares the order of the fields, which JSON output shows. */
function assertSame(actual: unknown, expected: unknown, input: string): void {
  assert.deepEqual(actual, expected, input);
  assert.equal(JSON.stringify(actual), JSON.stringify(expected), input);
}

describe('Drafts of schemas', () => {
  let drafted: ReturnType<typeof withDrafts>;
  beforeEach(() => void (drafted = withDrafts()));

  function compareManifest(text: string): boolean {
    const { manifestSchema: draft } = drafted.load('core/manifest') as {
      manifestSchema: z.ZodType;
    };
    const read = (schema: z.ZodType) => {
      const { data, error } = schema.safeParse(JSON.parse(text));
      return { data, issues: error?.issues };
    };
    const expected = read(manifestSchema);
    assertSame(read(draft), expected, text);
    return expected.issues === undefined;
  }

  function configComparer() {
    const read = ({ parseConfig }: typeof parse, { systems }: typeof registry, text: string) =>
      parseConfig(text, '/a/config.jsonc', { systems, defaultVault: '/vault' });
    const draftParse = drafted.load('core/config/parse') as typeof parse;
    const draftRegistry = drafted.load('systems/registry') as typeof registry;
    return (text: string) => {
      const expected = read(parse, registry, text);
      assertSame(read(draftParse, draftRegistry, text), expected, text);
      return expected.problems;
    };
  }

  it('read a usual manifest and a configuration of each cluster type without zod', () => {
    assert.ok(compareManifest(JSON.stringify(MANIFEST)));
    assert.equal(drafted.state.usedZod, false);
    const compare = configComparer();
    // Here, unlike in the bundle, loading a file builds all its schemas.
    drafted.state.usedZod = false;
    assert.deepEqual(compare(JSON.stringify(CONFIG)), []);
    assert.equal(drafted.state.usedZod, false);
  });

  it('return the same as zod for a manifest with any one value changed', () => {
    const texts = EDGES.flatMap((edge) => variants(MANIFEST, edge)).filter(Boolean);
    assert.deepEqual(new Set(texts.map(compareManifest)), new Set([true, false]));
  });

  it('return the same clusters and problems as zod for a configuration with one value changed', () => {
    const compare = configComparer();
    const { clusters, ...head } = CONFIG;
    const parts = [head, ...Object.values(clusters).map((a) => ({ clusters: { a } }))];
    const texts = parts.flatMap((part) => EDGES.flatMap((edge) => variants(part, edge)));
    const property = fc.property(
      fc.noBias(fc.constantFrom(...texts)),
      (text) => void compare(text),
    );
    fc.assert(property, { numRuns: 500 });
  });

  it('return the same as zod for defaults, optional fields and members that they lack', () => {
    const build = (zod: typeof z) => {
      const text = zod.string().max(2);
      const fields = zod.object({ a: text.default('a').optional(), b: text.catch('b') });
      return [
        fields,
        fields.partial(),
        fields.pick({ b: true, a: true }).prefault({ b: '' }),
        zod.union([text.regex(/a/g), text.overwrite(() => 'other'), zod.array(text).default([])]),
        zod.record(zod.enum(['a', 'b']), text.optional()),
        zod.strictObject({ a: zod.tuple([text]).optional(), b: text.nullable().optional() }),
      ];
    };
    const [real, drafts] = [build(z), build(draftZod(() => z))];
    const leaf = fc.constantFrom(undefined, null, 1, '', 'a', 'abc', '😀😀', [], ['a']);
    const values = fc.oneof(leaf, fc.dictionary(fc.constantFrom('a', 'b', 'c'), leaf));
    const property = fc.property(values, (value) => {
      const read = (schema: z.ZodType) => {
        const { data, error } = schema.safeParse(value);
        return { data, issues: error?.issues };
      };
      assertSame(drafts.map(read), real.map(read), JSON.stringify([value]));
    });
    fc.assert(property, { numRuns: 500 });
  });
});

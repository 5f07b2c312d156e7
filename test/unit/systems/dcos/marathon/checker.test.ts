import assert from 'node:assert/strict';
import { isClusterBackupError } from '../../../../../src/core/errors';
import type { SnapshotReport } from '../../../../../src/core/ports';
import { detectFileKind, formatById, formatOfFile } from '../../../../../src/systems/formats';
import * as allFormats from '../../../../../src/systems/formats';
import { MarathonChecker } from '../../../../../src/systems/dcos/marathon/checker';
import type { MarathonTree } from '../../../../../src/systems/dcos/marathon/layout';
import {
  exportText,
  objectText,
  canonicalJson,
} from '../../../../../src/systems/dcos/marathon/tree';
import { autoDetectingFormat } from '../../../../../src/systems/formatDetection';

const TREE: MarathonTree = {
  id: '/',
  apps: [{ id: '/hello', cmd: 'sleep 1', cpus: 0.1, env: { WORDS: 'a "quoted" { brace' } }],
  groups: [
    {
      id: '/shop',
      apps: [
        { id: '/shop/web', instances: 3 },
        { id: '/shop/api', constraints: [['b'], ['a']] },
      ],
      pods: [{ id: '/shop/cache' }],
    },
  ],
};
const ABOUT = {
  takenAt: '2026-03-02T21:04:11.836Z',
  address: 'https://dcos.example.com',
  dcosVersion: '2.1.0',
  marathonVersion: '1.10.17',
};
const TEXT = exportText(TREE, ABOUT);

/** @param size of the chunks, in bytes */
async function check(
  bytes: Uint8Array | string,
  size = Infinity,
  checker = new MarathonChecker(allFormats),
): Promise<SnapshotReport> {
  const whole = Buffer.from(bytes);
  for (let at = 0; at < whole.length; at += size) {
    await checker.push(whole.subarray(at, Math.min(whole.length, at + size)));
  }
  return checker.finish();
}

async function refused(bytes: Uint8Array | string, code: string, message?: RegExp): Promise<void> {
  await assert.rejects(check(bytes), (error: unknown) => {
    assert.ok(isClusterBackupError(error), String(error));
    assert.equal(error.code, `snapshot.${code}`, error.message);
    if (message !== undefined) assert.match(error.message, message);
    return true;
  });
}

/** Returns the export's text with a change to its document. */
const changed = (change: (document: Record<string, unknown>) => void): string => {
  const document = JSON.parse(TEXT) as Record<string, unknown>;
  change(document);
  return JSON.stringify(document);
};

describe('The checker of a Marathon export', () => {
  it('accepts an intact export in chunks of any size, and reports its contents', async () => {
    for (const size of [1, 7, 4096, Infinity]) {
      const report = await check(TEXT, size);
      assert.deepEqual(report.counts, { Group: 2, App: 3, Pod: 1 });
      assert.equal(report.identity.time, ABOUT.takenAt);
      assert.equal(report.contentBytes, Buffer.byteLength(TEXT));
      assert.equal(
        report.totalSize,
        report.stats?.reduce((sum, row) => sum + row.sum, 0),
      );
      const { takenAt: _takenAt, ...facts } = ABOUT;
      assert.deepEqual(report.facts, facts);
    }
  });

  it('accepts an export that was saved with a byte-order mark, or with its members reordered', async () => {
    const members = Object.entries(JSON.parse(TEXT) as object);
    const reordered = [members.toReversed(), members.toSorted(([a], [b]) => a.localeCompare(b))];
    for (const saved of [
      Buffer.from(`\ufeff${TEXT}`),
      Buffer.from(`\ufeff${TEXT}`, 'utf16le'),
      Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16(),
      ...reordered.map((entries) => JSON.stringify(Object.fromEntries(entries))),
    ])
      assert.deepEqual((await check(saved)).counts, { Group: 2, App: 3, Pod: 1 });
  });

  it('gets the same export text in whatever order Marathon lists the fields', () => {
    const turned: MarathonTree = {
      groups: [
        {
          pods: [{ id: '/shop/cache' }],
          apps: [
            { constraints: [['b'], ['a']], id: '/shop/api' },
            { instances: 3, id: '/shop/web' },
          ],
          id: '/shop',
        },
      ],
      apps: [{ env: { WORDS: 'a "quoted" { brace' }, cpus: 0.1, cmd: 'sleep 1', id: '/hello' }],
      id: '/',
    };
    assert.equal(exportText(turned, ABOUT), TEXT);
    // Order matters in lists other than groups, apps and pods.
    const other = structuredClone(TREE);
    const [, api] = other.groups?.[0]?.apps ?? [];
    if (api !== undefined) api['constraints'] = [['a'], ['b']];
    assert.notEqual(canonicalJson(other), canonicalJson(TREE));
  });

  it('returns the text of a group, an app or a pod', () => {
    assert.equal(objectText(TREE, 'marathonGroup//'), canonicalJson(TREE));
    assert.match(objectText(TREE, 'marathonGroup//shop') ?? '', /"\/shop\/cache"/);
    assert.equal(
      objectText(TREE, 'marathonApp//shop/web'),
      '{\n  "id": "/shop/web",\n  "instances": 3\n}\n',
    );
    assert.match(objectText(TREE, 'marathonPod//shop/cache') ?? '', /cache/);
    assert.equal(objectText(TREE, 'marathonApp//shop/cache'), undefined);
  });

  it('reports an export that is cut anywhere as truncated', async () => {
    const bytes = Buffer.from(TEXT);
    const head = TEXT.indexOf('"version"');
    // A missing final line feed is accepted.
    for (let length = head; length < bytes.length - 2; length++) {
      await refused(bytes.subarray(0, length), 'truncated');
    }
    await refused(TEXT.slice(0, 10), 'notMarathon');
    await refused('', 'notMarathon', /empty/);
  });

  it('reports a changed byte as a checksum error', async () => {
    await refused(TEXT.replace('sleep 1', 'sleep 2'), 'badChecksum');
    await refused(TEXT.replace(/"sha256": "./, '"sha256": "!'), 'badExport', /sha256/);
  });

  it('refuses invalid JSON, invalid UTF-8 and trailing data', async () => {
    await refused(`${TEXT}{}`, 'badExport', /not JSON/);
    await refused(TEXT.replace('"cmd":', '"cmd"'), 'badExport', /not JSON/);
    const bytes = Buffer.from(TEXT);
    bytes[TEXT.indexOf('sleep')] = 0xff;
    await refused(bytes, 'badExport', /UTF-8/);
  });

  it('refuses an unexpected structure, and names the field', async () => {
    await refused(
      changed((one) => (one['version'] = 0)),
      'badExport',
      /version/,
    );
    await refused(
      changed((one) => (one['more'] = 1)),
      'badExport',
    );
    await refused(
      changed((one) => (one['groups'] = [])),
      'badExport',
      /groups/,
    );
    await refused(
      changed((one) => (one['groups'] = { id: '/', apps: [{ cmd: 'no id' }] })),
      'badExport',
      /groups\.apps\.0\.id/,
    );
    await refused(
      changed((one) => (one['groups'] = { id: '/', apps: [{ id: '/a' }, { id: '/a' }] })),
      'badExport',
      /marathonApp\/\/a is in it twice/,
    );
  });

  it('refuses excessive nesting without crashing', async () => {
    const deep = (levels: number) =>
      TEXT.replace('"sleep 1"', '['.repeat(levels) + ']'.repeat(levels));
    await refused(deep(200), 'badExport', /nested/);
    await refused(deep(200_000), 'badExport');
    let group: MarathonTree = { id: '/' };
    for (let level = 0; level < 500; level++) group = { id: '/', groups: [group] };
    await refused(
      changed((one) => (one['groups'] = group)),
      'badExport',
      /nested/,
    );
  });

  it('refuses input above its size limit', async () => {
    const checker = new MarathonChecker(allFormats, 1000);
    await checker.push(Buffer.alloc(600));
    await assert.rejects(checker.push(Buffer.alloc(600)), { code: 'snapshot.tooLarge' });
    await assert.rejects(check(TEXT, 100, new MarathonChecker(allFormats, TEXT.length - 1)), {
      code: 'snapshot.tooLarge',
    });
    await check(TEXT, 100, new MarathonChecker(allFormats, Buffer.byteLength(TEXT)));
  });

  it('accepts keys such as __proto__ and constructor as ordinary data', async () => {
    const tree = JSON.parse(
      '{"id":"/","apps":[{"id":"/a","labels":{"__proto__":"x","constructor":"y"}}]}',
    ) as MarathonTree;
    const text = exportText(tree, ABOUT);
    assert.match(text, /"__proto__": "x"/);
    await check(text);
  });

  it('stops when it is destroyed', async () => {
    const checker = new MarathonChecker(allFormats);
    await checker.push(Buffer.from(TEXT));
    checker.destroy();
    await assert.rejects(checker.finish(), { code: 'core.cancelled' });
    assert.deepEqual(checker.partial().counts, {});
  });

  it('is selected by the bytes or the name of a file', async () => {
    assert.equal(detectFileKind(Buffer.from(TEXT)).id, 'marathon');
    assert.equal(detectFileKind(Buffer.from('{"format":"cluster-backup/swarm"}')).id, 'unknown');
    assert.equal(formatOfFile('x.marathon.json.gpg'), 'marathon');
    const checker = autoDetectingFormat(await formatById('consul')).checker();
    await checker.push(Buffer.from(TEXT));
    assert.equal((await checker.finish()).format, 'marathon');
  });
});

import assert from 'node:assert/strict';
import { compareContents } from '../../../../src/core/contents/compare';
import type { Contents } from '../../../../src/core/ports';
import { NomadChecker } from '../../../../src/systems/nomad/snapshot/checker';
import { NomadWalker } from '../../../../src/systems/nomad/contents/walker';
import { keyRemarks, nomadFactsOf } from '../../../../src/systems/nomad/snapshot/facts';
import { nomadFormat } from '../../../../src/systems/nomad/format';
import { RecordType } from '../../../../src/systems/nomad/snapshot/recordTypes';
import { descriptionOf } from '../../../support/snapshots/describe';
import type { Value } from '../../../support/snapshots/msgpack';
import { nomadSnapshot, OVEN_JOB, storedNomadSnapshot } from '../../../support/snapshots/nomad';
import { contentsOf } from '../../../support/snapshots/reading';

const DOOR = 'variable/bakery/oven/door';
const open = async (bytes: Promise<Buffer>) => contentsOf(await bytes, nomadFormat);
const textOf = async (contents: Contents, path: string, secrets = false) =>
  String((await contents.find(path)?.content(secrets))?.bytes);
const job = (more: Record<string, Value>) => ({
  type: RecordType.Job,
  value: { ID: 'a', Namespace: 'n', ...more },
});

async function reportOf(bytes: Promise<Buffer>) {
  const checker = nomadFormat.checker();
  await checker.push(await bytes);
  return checker.finish();
}

async function changedPaths(before: Promise<Buffer>, after: Promise<Buffer>) {
  const { differences } = await compareContents(
    await open(before),
    await open(after),
    { limit: 99 },
    new AbortController().signal,
  );
  return differences.map(({ path }) => path);
}

describe('A Nomad snapshot', () => {
  for (const version of ['1.7.7', '1.11.3'] as const) {
    it(`shows no secret unless it is asked to: ${version}`, async () => {
      const contents = await open(storedNomadSnapshot(version));
      const kinds = new Set<string>();
      for await (const { path, kind, facts } of contents.walk()) {
        kinds.add(kind);
        assert.doesNotMatch(
          JSON.stringify(facts) + (await textOf(contents, path)),
          /hush|"SecretID": "\w/,
        );
      }
      assert.equal(
        [...kinds].join(),
        'job,generated job,namespace,policy,pool,role,scheduler,source,token,variable',
      );
      for (const path of ['job/bakery/oven', 'source/bakery/oven']) {
        assert.match(await textOf(contents, path), /oven:7[^]*HEAT/);
        assert.match(await textOf(contents, path, true), /hush-flag/);
      }
      assert.ok((await textOf(contents, 'source/bakery/oven', true)).startsWith(OVEN_JOB));
    });
  }

  it('gives away its variables if it has their keys, and says so', async () => {
    const bytes = storedNomadSnapshot('1.11.3');
    assert.match(await textOf(await open(bytes), DOOR, true), /"code": "hush-variable"/);
    assert.match((await descriptionOf(nomadFormat, await bytes)).exposes ?? '', /^every variable/);
    assert.deepEqual(keyRemarks(nomadFactsOf(await reportOf(bytes))), []);
  });

  const withKeyService = () =>
    nomadSnapshot([
      { type: RecordType.Variables, value: { Namespace: 'bakery', Path: 'oven/door', KeyID: 'k' } },
      {
        type: RecordType.WrappedRootKeys,
        value: { KeyID: 'k', WrappedKeys: [{ Provider: 'awskms' }] },
      },
    ]);
  for (const [key, sample, note] of [
    ['not in the snapshot', () => storedNomadSnapshot('1.7.7'), /lacks the keys for 1 variable/],
    ['redacted', () => storedNomadSnapshot('redacted'), /redacted.*1 variable/],
    ['in a key service', withKeyService, /needs the keyring provider ..awskms/],
  ] as const) {
    it(`names variables whose key is ${key}`, async () => {
      const { sheet, exposes = '' } = await descriptionOf(nomadFormat, await sample());
      assert.match(JSON.stringify(sheet.notices), note);
      assert.doesNotMatch(exposes, /variable/);
      const variable = (await open(sample())).find(DOOR);
      assert.equal(variable?.facts['Key'], key);
      assert.equal((await variable.content(true)).unreadable?.reason, `Its key is ${key}.`);
      assert.doesNotMatch(String(variable.original?.()), /Items/);
    });
  }

  const rootKey = (more: Record<string, Value>) => ({
    type: RecordType.WrappedRootKeys,
    value: { KeyID: 'k', State: 'active', ...more },
  });
  const group = (one: Record<string, Value>) => job({ TaskGroups: [one] });
  for (const [codes, record] of [
    ['externalKeys', rootKey({ WrappedKeys: [{ Provider: 'transit' }] })],
    // Right after an upgrade to 1.9.
    ['missingKeys', rootKey({})],
    ['stickyVolumes hostVolumes', group({ Volumes: { data: { Type: 'host', Sticky: true } } })],
    ['vault', group({ Tasks: [{ Vault: { Role: 'r' }, Services: [{ Provider: 'nomad' }] }] })],
    ['consul', group({ Services: [{ Provider: 'consul' }], Tasks: [{ Vault: null }] })],
    ['csiVolumes', { type: RecordType.CSIVolume, value: { ID: 'v' } }],
    ['schedulingStopped', { type: RecordType.SchedulerConfig, value: { PauseEvalBroker: true } }],
  ] as const) {
    it(`names what a restore also needs: ${codes}`, async () => {
      const { needs = [] } = await reportOf(nomadSnapshot([record]));
      assert.equal(needs.map(({ code }) => code.replace('nomad.', '')).join(' '), codes);
    });
  }

  const Source = 'args = ["--plain", "--say=${upper(var.a)}"]';
  for (const [reason, submission] of [
    ['the job has no source', undefined],
    ['the source is of an earlier version', { Version: 1 }],
    ['Nomad has stored the source of another version with the job', { Version: 2 }],
    ['a function has changed it', { Version: 2, VariableFlags: { a: 'hush' } }],
    ['Nomad has emptied it', { Version: 2, VariableFlags: { a: '' } }],
  ] as const) {
    it(`masks a -var value if ${reason}`, async () => {
      const Config = { args: ['--plain', '--say=HUSH'], pin: 4711, Name: 'HUSH' };
      const records = [
        job({ Version: 2, TaskGroups: [{ Tasks: [{ Driver: 'docker', Config }] }] }),
        ...(submission
          ? [
              {
                type: RecordType.JobSubmission,
                value: { JobID: 'a', Namespace: 'n', Source, ...submission },
              },
            ]
          : []),
      ];
      const text = await textOf(await open(nomadSnapshot(records)), 'job/n/a');
      assert.doesNotMatch(text, /HUSH|4711/);
      assert.match(text, submission ? /--plain[^]*docker/ : /docker/);
    });
  }

  it('compares a variable without a key by the time of its last change', async () => {
    assert.deepEqual(
      await changedPaths(storedNomadSnapshot('1.11.3'), storedNomadSnapshot('redacted')),
      [],
    );
    assert.ok(
      (await changedPaths(storedNomadSnapshot('1.7.7'), storedNomadSnapshot('redacted'))).includes(
        DOOR,
      ),
    );
  });

  it('compares only what people have set, with exact integers', async () => {
    const Config = { limit: 2n ** 62n + 1n };
    const before = nomadSnapshot([job({ Config })]);
    const same = job({ Config, Status: 'dead', Version: 3, NewField: false });
    assert.deepEqual(
      await changedPaths(before, nomadSnapshot([same, job({ ID: 'a/1', ParentID: 'a' })])),
      [],
    );
    assert.deepEqual(
      await changedPaths(before, nomadSnapshot([job({ Config: { limit: 2n ** 62n } })])),
      ['job/n/a'],
    );
    assert.match(
      String((await open(before)).find('job/n/a')?.original?.()),
      /"limit":4611686018427387905/,
    );
  });

  it('shows the newest source, and restores it only with its own version of the job', async () => {
    const sources = [2, 1].map((Version) => ({
      type: RecordType.JobSubmission,
      value: { JobID: 'a', Namespace: 'n', Version, Source: `# ${Version}` },
    }));
    for (const Version of [2, 3]) {
      const contents = await open(nomadSnapshot([job({ Version }), ...sources]));
      assert.equal(await textOf(contents, 'source/n/a'), '# 2');
      assert.equal(contents.find('job/n/a')?.original?.()?.includes('# 2'), Version === 2);
    }
  });

  it('skips records of any size, and limits those that it keeps', async () => {
    const Data = Buffer.alloc(5 << 20);
    const node = { type: RecordType.Node, value: { ID: '1', Name: 'one', Status: 'ready' } };
    const large = nomadSnapshot([job({ Data }), node]);
    const { nodes, readyNodes } = nomadFactsOf(await reportOf(large));
    assert.deepEqual([nodes, readyNodes], [['1 one'], ['1']]);
    await assert.rejects(
      contentsOf(await large, {
        ...nomadFormat,
        checker: () => new NomadChecker(),
        walker: (visitor) => new NomadWalker(visitor, 1 << 20),
      }),
      { code: 'contents.tooLarge' },
    );
    const { notUnderstood = '' } = await reportOf(nomadSnapshot([{ ...node, value: { Data } }]));
    assert.match(notUnderstood, /more than 4 MiB/);
  });
});

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createOperations, type Operations } from '../../../../src/runtime/operations';
import { changeTexts } from '../../../../src/core/contents/changeTexts';
import { temporaryFolder } from '../../../programs/folders';
import { snapOf } from '../../../support/snapshots/archives';
import { type BackupContent, writeBackupOfDay } from '../../../support/snapshots/inBackupFolder';
import { kv, stateBin } from '../../../support/snapshots/records';
import { swarmArchive, tarWith, type TestArchive } from '../../../support/snapshots/swarm';
import { coreContext } from '../../core/mocks';

const key = async (name: string, value: string, flags = 0n): Promise<BackupContent> => ({
  format: 'consul',
  bytes: await snapOf(stateBin([kv(name, value, flags)])),
});
const swarm = async (archive: TestArchive): Promise<BackupContent> => ({
  format: 'swarm',
  bytes: await swarmArchive(archive),
});
const file = async (header: Partial<Parameters<typeof tarWith>[0][0]>) =>
  swarm({ volumes: [{ node: 'n', name: 'v', tar: await tarWith([{ name: './a', ...header }]) }] });
const config = (Labels: object) =>
  swarm({
    definitions: [
      { kind: 'config', name: 'c', value: { Spec: { Name: 'c', Data: 'aGk=', Labels } } },
    ],
  });
const secret = (value?: string) =>
  swarm({
    definitions: [{ kind: 'secret', name: 's', value: { Spec: { Name: 's' } } }],
    ...(value !== undefined && { secrets: { 'secret/s': value } }),
  });
const link = (linkname: string) => file({ type: 'symlink', linkname });
const large = (letter: string) => file({ content: letter.repeat(2 << 20) });

type Content = () => Promise<BackupContent>;
const CHANGES: Record<string, [before: Content, after: Content, shown: RegExp]> = {
  'the flags of a key': [() => key('a', 'x'), () => key('a', 'x', 7n), /\(Flags: 7\)/],
  'the white space of JSON': [() => key('a', '{"a":1}'), () => key('a', '{"a": 1}'), /white space/],
  'the end of a line': [() => key('a', 'x\n'), () => key('a', 'x\r\n'), /white space/],
  'a masked value': [() => key('password', 'a'), () => key('password', 'b'), /is masked/],
  'the owner of a file': [() => file({}), () => file({ uid: 5, gid: 6 }), /\(owner: 5:6\)/],
  'the mode of a file': [() => file({}), () => file({ mode: 0o600 }), /\(mode: 0600\)/],
  'the target of a link': [() => link('b'), () => link('c'), /\(link: c\)/],
  'the type of a file': [() => file({}), () => file({ type: 'fifo' }), /\(type: fifo\)/],
  'a large file': [() => large('a'), () => large('b'), /not shown\)\n\(changed\)/],
  'the labels of a config': [() => config({}), () => config({ a: 'b' }), /Labels: { "a": "b" }/],
  'the value of a secret': [() => secret('a'), () => secret('b'), /is masked/],
};

describe('what differs between two backups', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let operations: Operations;
  let backupFolder: string;
  const context = coreContext();
  beforeEach(async () => {
    folder = await temporaryFolder('changes');
    const at = (name: string) => join(folder.path, name);
    backupFolder = at('backups');
    operations = createOperations({
      activities: at('log'),
      state: at('state'),
      by: 'a test',
      env: {},
    });
  });
  afterEach(() => folder.remove());

  async function sideOf(day: number, content: BackupContent) {
    const { id } = await writeBackupOfDay([backupFolder, 'c'], day, content);
    return { source: { kind: 'backup', backupFolder, id }, decryption: {} } as const;
  }

  for (const [title, [was, is, shown]] of Object.entries(CHANGES)) {
    it(`is shown for ${title}, in a diff and in the history`, async () => {
      const sides = { before: await sideOf(1, await was()), after: await sideOf(2, await is()) };
      const { differences } = await operations.contentsDiff(sides, context);
      assert.deepEqual(
        differences.map(({ change }) => change),
        ['changed'],
      );
      const path = differences[0]?.path ?? '';
      const before = await operations.contentsOpen(sides.before, context);
      const after = await operations.contentsOpen(sides.after, context);
      const read = await operations.contentsVersions({ before, after, path }, context);
      for (const session of [before, after]) await operations.contentsClose({ session }, context);
      const texts = changeTexts(read.before, read.after);
      assert.match(texts[1], shown);
      assert.doesNotMatch(texts[0], shown);
      const request = { backupFolder, cluster: 'c', path, texts: true, decryption: {} };
      const { versions } = await operations.contentsHistory(request, context);
      assert.deepEqual(changeTexts(versions[0]?.shown, versions[1]?.shown), texts);
    });
  }

  it('does not include the value of a secret that only one of them contains', async () => {
    const sides = {
      before: await sideOf(1, await secret('a')),
      after: await sideOf(2, await secret()),
    };
    assert.deepEqual(await operations.contentsDiff(sides, context), {
      differences: [],
      notCompared: 0,
      valuesNotCompared: 1,
    });
  });

  it('is limited by what an imported archive has left out, which its manifest records', async () => {
    const only = [{ kind: 'volume', name: 'v' }];
    const left = [{ kind: 'volume', name: 'v', node: 'n', reason: 'notKept', message: '' }];
    const { bytes } = await swarm({
      change: (one) => void Object.assign(one, { parts: ['volumes'], only, left }),
    });
    const path = join(folder.path, 'old.swarm.tar');
    await writeFile(path, bytes);
    const params = { backupFolder, cluster: { name: 'c', system: 'swarm' }, path };
    const { manifest } = await operations.importFile(params, context);
    assert.deepEqual(
      [manifest.scope, manifest.incomplete],
      [{ parts: ['volumes'], only }, ['volume/n/v']],
    );
  });
});

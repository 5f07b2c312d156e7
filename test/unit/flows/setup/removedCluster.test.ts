import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RemovedCluster } from '../../../../src/core/config/removedCluster';
import { removeCluster } from '../../../../src/flows/setup/removeCluster';
import { readAgentSecrets } from '../../../../src/servers/agentSecrets';
import { consul } from '../../../../src/systems/consul/definition';
import { temporaryFolder } from '../../../programs/folders';
import { sampleEntry } from '../../../support/editor/entries';
import { installSchedulers } from '../../../support/machines/schedulers';
import { type Answer, mockMachine } from '../scriptedDialog';
import { mockSetup, USER_FILE } from './mockSetup';

const ADDRESS = 'http://127.0.0.1:8500';
const ONLY_ADD = 'Add without a Backup';
const NEW_PASSPHRASE = ['a long passphrase', 'a long passphrase'];

describe('adding a cluster that was removed', () => {
  const settings = {
    encryption: { passphrase: { secret: 'berlin.passphrase' } },
    policy: { at: '04:30', schedules: [{ interval: '1d', count: 3 }] },
  };
  const berlin: RemovedCluster = {
    name: 'berlin',
    file: USER_FILE,
    backupFolder: '/backups',
    entry: { system: 'consul', address: ADDRESS, token: { env: 'OLD' }, ...settings },
    connection: { address: ADDRESS },
    backupCount: 3,
    newest: Date.now(),
    origin: { servers: 'a,b' },
    hasPassphrase: true,
  };

  async function add(
    answers: Answer[],
    { servers = 'b,c', address = ADDRESS, removed = berlin, days = 3 } = {},
  ) {
    const backups = Array.from({ length: days }, (_, day) => ({
      id: `day${day}`,
      created: Date.now() - day * 86_400_000,
      scheduled: true,
      check: 'ok',
      bytes: 1,
    }));
    const setup = mockSetup({
      system: consul,
      fields: { address },
      answers,
      status: { origin: { servers }, site: { kind: 'datacenter', name: 'dc1' } },
      operations: {
        findRemovedClusters: () => [removed],
        clusterBackups: () => ({ backups, unknown: [] }),
      },
    });
    await setup.run();
    return { ...setup, summary: setup.summaries[0] ?? {}, names: Object.keys(setup.clusters()) };
  }

  it('proposes its name and settings at any address, and asks for no new passphrase', async () => {
    const address = 'http://moved:8500';
    const { clusters, summary } = await add([ONLY_ADD], { address });
    assert.deepEqual(clusters(), { berlin: { system: 'consul', address, ...settings } });
    assert.match(summary['Added before'] ?? '', /berlin has 3 backups/);
  });

  it('uses its backup folder, although the file now has another', async () => {
    const { clusters } = await add([ONLY_ADD], { removed: { ...berlin, backupFolder: '/old' } });
    assert.equal(clusters()['berlin']?.['backupFolder'], '/old');
  });

  it('widens a policy that would delete backups at once', async () => {
    const { summary } = await add([ONLY_ADD], { days: 6 });
    assert.doesNotMatch(summary['Schedule'] ?? 'up to 3', /up to 3\b/);
  });

  it('knows it by its backups if its entry was deleted by hand', async () => {
    const { entry: _, connection: __, ...removed } = berlin;
    const { clusters } = await add([ONLY_ADD], { removed });
    assert.deepEqual(clusters()['berlin']?.['encryption'], settings.encryption);
  });

  it('does not propose its name for another cluster', async () => {
    const other = { servers: 'x', address: 'http://other:8500' };
    const removed = { ...berlin, name: 'dc1' };
    const { names } = await add([ONLY_ADD, ...NEW_PASSPHRASE], { ...other, removed });
    assert.deepEqual(names, ['dc1-2']);
  });

  it('asks whether another cluster at its address replaces it, and then proposes no backup', async () => {
    const { names, summary } = await add(['It replaces berlin', ONLY_ADD], { servers: 'x' });
    assert.deepEqual(names, ['berlin']);
    assert.equal(Object.keys(summary)[0], ONLY_ADD);
    assert.match(summary['Added before'] ?? '', /of another cluster/);
    const separate = ['It is a separate cluster', ONLY_ADD, ...NEW_PASSPHRASE];
    assert.deepEqual((await add(separate, { servers: 'x' })).names, ['dc1']);
  });
});

describe('undoing a removal', () => {
  const ENTRY = '{\n      // Ask first.\n      "system": "consul"\n    }';
  const TEXT = `{\n  "clusters": {\n    "prod": ${ENTRY}\n  }\n}\n`;

  async function undoneAfter(edit: (text: string) => string): Promise<string> {
    let text = TEXT;
    const undo = await removeCluster(
      {
        machine: mockMachine({ recordRemovedCluster() {}, forgetRemovedCluster() {} }),
        changeConfig: async (_file, change) => void (text = await change(text)),
      },
      { ...sampleEntry('consul').config, name: 'prod' },
    );
    assert.doesNotMatch(text, /prod/);
    text = edit(text);
    await undo();
    return text;
  }

  it('keeps later edits, and the comments in the entry', async () => {
    assert.equal(await undoneAfter((text) => text), TEXT);
    assert.equal(await undoneAfter((text) => `// Mine.\n${text}`), `// Mine.\n${TEXT}`);
  });

  it('says why it is not possible', async () => {
    await assert.rejects(
      undoneAfter(() => '{"clusters":{"prod":{}}}'),
      /was added since/,
    );
    await assert.rejects(
      undoneAfter((text) => `${text}}`),
      /has a mistake/,
    );
  });
});

describe('adding a cluster while schedules run, with a stand-in for crontab', () => {
  const { PATH = '' } = process.env;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => {
    folder = await temporaryFolder('running');
    const table = join(folder.path, 'table');
    await installSchedulers(folder.path, table);
    await writeFile(table, `* * * * * cluster-backup agent --config ${USER_FILE} --once --quiet\n`);
    process.env['PATH'] = `${folder.path}:${PATH}`;
  });
  after(async () => {
    process.env['PATH'] = PATH;
    await folder.remove();
  });

  it('announces that they get its passphrase, and gives it before they see the cluster', async () => {
    const userConfigFile = join(folder.path, 'cluster-backup.jsonc');
    const setup = mockSetup({
      system: consul,
      fields: { address: ADDRESS },
      answers: [ONLY_ADD, ...NEW_PASSPHRASE],
      caller: {
        schedules: () => Promise.resolve({ userConfigFile, isOnlyStore: false }),
        async changeConfig() {
          assert.deepEqual(await readAgentSecrets(userConfigFile), {
            CLUSTER_BACKUP_SECRET_CONSUL_PASSPHRASE: NEW_PASSPHRASE[0],
          });
        },
      },
    });
    await setup.run();
    assert.match(setup.summaries[0]?.['Schedule'] ?? '', /copied to an unencrypted file/);
  });
});

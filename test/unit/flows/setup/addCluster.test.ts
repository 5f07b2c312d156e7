import assert from 'node:assert/strict';
import { coreErrors } from '../../../../src/core/errors';
import type { ResolvedCluster } from '../../../../src/runtime/cluster/resolvedCluster';
import { consul } from '../../../../src/systems/consul/definition';
import { docker } from '../../../../src/systems/docker/definition';
import { dockerErrors } from '../../../../src/systems/docker/engine/errors';
import { kubernetes } from '../../../../src/systems/kubernetes/definition';
import { systemById } from '../../../../src/systems/registry';
import { ESCAPE } from '../scriptedDialog';
import { HEALTHY, mockSetup, USER_FILE } from './mockSetup';

const PASSPHRASE = 'seven green lamps';
const ACCEPT = 'Add and Back Up Now';
const ACCEPT_WITH_PASSPHRASE = [ACCEPT, PASSPHRASE, PASSPHRASE];
const NIGHTLY = { at: '02:00', schedules: [{ interval: '1d', count: 14 }] };
const BUCKET = 's3://backups/all';
const MAIL = {
  mail: 'ops@example.org',
  server: 'smtp://smtp.example.org:587',
  from: 'backup@example.org',
};

const CONSUL = { system: consul, fields: { address: 'http://10.0.0.1:8500' } };
const SWARM = {
  system: systemById('swarm') ?? assert.fail(),
  fields: { host: 'unix:///engine.sock' },
  status: { unreachedNodes: ['worker1'] },
};
const KUBERNETES = {
  system: kubernetes,
  fields: { context: 'prod' },
  status: { existing: ['namespace/shop', 'volume/shop/data'] },
};

const connectionOf = ({ cluster }: { cluster: ResolvedCluster }) =>
  cluster.connected.connection as Record<string, unknown>;

describe('The summary of a set-up', () => {
  it('shows the backup folder, and saves another one', async () => {
    const setup = mockSetup({
      ...CONSUL,
      answers: ['Backup folder', '/disk', ...ACCEPT_WITH_PASSPHRASE],
      files: { [USER_FILE]: { backupFolder: '/shared' } },
      operations: { testBackupFolder: () => undefined },
    });
    await setup.run();
    const shown = setup.summaries.map((summary) => summary['Backup folder']);
    assert.deepEqual(shown, ['/shared', '/disk']);
    assert.equal(setup.clusters()['consul']?.['backupFolder'], '/disk');
  });

  it('does not overwrite the passphrase of a cluster that had this name before', async () => {
    const encryption = { passphrase: { secret: 'consul.passphrase' } };
    const setup = mockSetup({
      ...CONSUL,
      answers: [ACCEPT, 'Name', 'lyon', ...ACCEPT_WITH_PASSPHRASE],
      files: { [USER_FILE]: { clusters: { paris: { system: 'consul', encryption } } } },
    });
    await setup.run();
    assert.deepEqual([...setup.secrets.keys()], ['lyon.passphrase']);
  });

  it('backs up a found cluster after four steps, at night in the zone of the user', async () => {
    const status = { site: { kind: 'datacenter', name: 'dc1' } };
    const setup = mockSetup({ ...CONSUL, status, answers: ACCEPT_WITH_PASSPHRASE });
    await setup.run();
    assert.equal(setup.shown.length, 4);
    assert.deepEqual(setup.backups, ['dc1']);
    assert.deepEqual([...setup.secrets], [['dc1.passphrase', PASSPHRASE]]);
    assert.deepEqual(setup.clusters()['dc1']?.['policy'], {
      ...NIGHTLY,
      timeZone: 'America/Los_Angeles',
    });
  });

  it('keeps the zone of the file, and takes another time of day', async () => {
    const setup = mockSetup({
      ...CONSUL,
      files: { [USER_FILE]: { policy: { timeZone: 'Asia/Tokyo' } } },
      answers: ['Schedule', 'Every night', '25:00', '04:30', ...ACCEPT_WITH_PASSPHRASE],
    });
    await setup.run();
    assert.match(setup.summaries.at(-1)?.['Schedule'] ?? '', /04:30 Asia\/Tokyo/);
    assert.deepEqual(setup.clusters()['consul']?.['policy'], { ...NIGHTLY, at: '04:30' });
  });

  it('stores neither a cluster nor a secret before it is accepted', async () => {
    const recipient = ['Alerts', 'Slack', 'https://chat.example.org/hook', true];
    const answers = [...recipient, 'Copy', '/nas', ACCEPT, PASSPHRASE, ESCAPE, ESCAPE] as const;
    const setup = mockSetup({ ...CONSUL, answers });
    await assert.rejects(setup.run(), { code: 'core.cancelled' });
    assert.match(setup.summaries.at(-1)?.['Copy'] ?? '', /^\/nas/);
    assert.deepEqual([setup.clusters(), setup.secrets.size], [{}, 0]);
  });

  it('gives two recipients of one type their own secrets', async () => {
    const slack = (path: string) => ['Alerts', 'Slack', `https://chat.example.org/${path}`, true];
    const answers = [...slack('a'), ...slack('b'), ...ACCEPT_WITH_PASSPHRASE];
    const setup = mockSetup({ ...CONSUL, answers });
    await setup.run();
    assert.deepEqual([...setup.secrets.keys()].toSorted(), [
      'consul.passphrase',
      'consul.slack',
      'consul.slack2',
    ]);
  });

  describe('beside another cluster', () => {
    const old = { system: 'consul', copies: [BUCKET], policy: { ...NIGHTLY, notices: [MAIL] } };
    const files = { [USER_FILE]: { clusters: { old } }, '/project/cluster-backup.jsonc': {} };

    it('proposes its location and its recipients, and tests the location', async () => {
      const tested: string[] = [];
      const testLocation = ({ at }: { at: string }) => ({ count: tested.push(at) });
      const operations = { testLocation };
      const setup = mockSetup({ ...CONSUL, files, operations, answers: ACCEPT_WITH_PASSPHRASE });
      await setup.run();
      const { copies, policy } = setup.clusters()['consul'] ?? {};
      assert.deepEqual([copies, tested], [[BUCKET], [BUCKET]]);
      assert.deepEqual((policy as { notices: unknown }).notices, [MAIL]);
      assert.deepEqual(setup.clusters()['old'], old);
    });

    it('keeps a proposed recipient unless the user removes it', async () => {
      const answers = ['Alerts', 'Nobody else', 'Alerts', `Do not tell ${MAIL.mail}`];
      const setup = mockSetup({
        ...CONSUL,
        files,
        answers: [...answers, ...ACCEPT_WITH_PASSPHRASE],
      });
      await setup.run();
      const told = setup.summaries.map((rows) => rows['Alerts']?.includes(MAIL.mail));
      assert.deepEqual(told, [true, true, false]);
    });

    it('shows its bucket again after the user declines encryption, and saves that decision', async () => {
      const setup = mockSetup({ ...CONSUL, files, answers: ['Encryption', 'None', ACCEPT] });
      await setup.run();
      const { Encryption = '', Copy = '' } = setup.summaries.at(-1) ?? {};
      assert.match(`${Encryption} ${Copy}`, /^none: anyone .* s3:/);
      assert.match(Encryption, /readable copies in buckets/);
      const { encryption, copies } = setup.clusters()['consul'] ?? {};
      assert.deepEqual([encryption, copies], ['none', [BUCKET]]);
    });

    it('proposes neither for another file, which can’t read their secrets', async () => {
      const answers = ['Saved in', '/project/cluster-backup.jsonc', ...ACCEPT_WITH_PASSPHRASE];
      const setup = mockSetup({ ...CONSUL, files, answers });
      await setup.run();
      const { Copy = '', Alerts = '' } = setup.summaries.at(-1) ?? {};
      assert.match(`${Copy} ${Alerts}`, /^none.* nobody/);
      assert.deepEqual(Object.keys(setup.clusters('/project/cluster-backup.jsonc')), ['consul']);
    });
  });

  it('comes back with all answers if the passphrase is refused', async () => {
    const checkPassphrase = ({ name }: { name: string }, _: unknown, typed: string) =>
      name === 'old'
        ? Promise.reject(coreErrors.unsupported({ message: 'It has another passphrase.' }))
        : Promise.resolve(typed);
    const named = (name: string) => ['Name', name, ...ACCEPT_WITH_PASSPHRASE];
    const answers = ['Copy', '/nas', ...named('old'), ...named('new')];
    const setup = mockSetup({ ...CONSUL, answers, caller: { checkPassphrase } });
    await setup.run();
    assert.deepEqual(setup.clusters()['new']?.['copies'], ['/nas']);
    assert.deepEqual([...setup.secrets.keys()], ['new.passphrase']);
  });

  it('keeps the addresses of the other servers that allow a backup', async () => {
    const servers = [1, 2, 3].map((number) => ({
      name: `s${number}`,
      address: `10.0.0.${number}:8300`,
      leader: number === 1,
      voter: true,
      healthy: true,
    }));
    const status = (params: { cluster: ResolvedCluster }) =>
      String(connectionOf(params)['address']).includes('0.3') ? assert.fail('down') : HEALTHY;
    const addressAfter = async (address: string) => {
      const setup = mockSetup({
        system: consul,
        fields: { address },
        status: { servers },
        operations: { status },
        answers: ACCEPT_WITH_PASSPHRASE,
      });
      await setup.run();
      return setup.clusters()['consul']?.['address'];
    };
    assert.deepEqual(await addressAfter('http://10.0.0.1:8500'), [
      'http://10.0.0.1:8500',
      'http://10.0.0.2:8500',
    ]);
    assert.equal(await addressAfter('https://balancer:8501'), 'https://balancer:8501');
  });

  it('shows the warnings of the connection with the added servers', async () => {
    const servers = [1, 2].map((number) => ({
      name: `s${number}`,
      address: `10.0.0.${number}:8300`,
      leader: number === 1,
      voter: true,
      healthy: true,
    }));
    const status = (params: { cluster: ResolvedCluster }) => {
      const hasBoth = String(connectionOf(params)['address']).includes(',');
      return { ...HEALTHY, warnings: [hasBoth ? 'Start a server.' : 'Add the other servers.'] };
    };
    const setup = mockSetup({
      ...CONSUL,
      status: { servers, warnings: ['Add the other servers.', 'Start a server.'] },
      operations: { status },
      answers: ACCEPT_WITH_PASSPHRASE,
    });
    await setup.run();
    const row = setup.summaries[0]?.['Connection'] ?? '';
    assert.match(row, /Start a server/);
    assert.doesNotMatch(row, /Add the other servers/);
  });

  it('starts no relay before it is accepted, and then includes the workers’ folders', async () => {
    const folder = { node: 'worker1', path: '/srv/files', users: ['web'], state: 'undecided' };
    const relays: [uses: boolean, summaries: number][] = [];
    const surveyFolders = (params: { cluster: ResolvedCluster }) => {
      const usesRelay = connectionOf(params)['relay'] === true;
      relays.push([usesRelay, setup.summaries.length]);
      return usesRelay ? [folder] : [];
    };
    const operations = { surveyFolders };
    const setup = mockSetup({ ...SWARM, operations, answers: ACCEPT_WITH_PASSPHRASE });
    await setup.run();
    assert.deepEqual(relays, [
      [false, 0],
      [true, 1],
    ]);
    assert.match(setup.summaries[0]?.['Other nodes'] ?? '', /worker1.*root access/);
    const { relay, folders } = setup.clusters()['swarm'] ?? {};
    assert.deepEqual([relay, folders], [true, { include: ['/srv/files'] }]);
  });

  it('is shown again if the workers have large data', async () => {
    const measureData = (params: { cluster: ResolvedCluster }) =>
      connectionOf(params)['relay'] === true ? 5e9 : 0;
    const answers = [...ACCEPT_WITH_PASSPHRASE, ACCEPT];
    const setup = mockSetup({ ...SWARM, operations: { measureData }, answers });
    await setup.run();
    assert.deepEqual(
      setup.summaries.map((rows) => 'Large data' in rows),
      [false, true],
    );
    assert.equal(setup.clusters()['swarm']?.['incremental'], true);
  });

  it('protects the claims of Kubernetes', async () => {
    const setup = mockSetup({ ...KUBERNETES, answers: ACCEPT_WITH_PASSPHRASE });
    await setup.run();
    assert.equal(setup.clusters()['kubernetes']?.['incremental'], true);
  });

  it('says that claims are not backed up without a passphrase, or without restic', async () => {
    const plain = mockSetup({ ...KUBERNETES, answers: ['Encryption', 'None', ACCEPT] });
    const missing = { message: 'restic is missing.', next: 'Get it.' };
    const lacking = mockSetup({
      ...KUBERNETES,
      operations: { proposeRestic: () => ({ missing, question: 'Download restic?' }) },
      answers: [...ACCEPT_WITH_PASSPHRASE, false, ACCEPT],
    });
    for (const setup of [plain, lacking]) {
      await setup.run();
      assert.match(setup.summaries.at(-1)?.['Claims'] ?? '', /^not backed up/);
      assert.equal(setup.clusters()['kubernetes']?.['incremental'], undefined);
    }
  });

  it('does not repeat a failed test by default if only a new login can pass it', async () => {
    const cluster = { label: 'Docker', system: docker, fields: {} };
    const test = () => Promise.reject(dockerErrors.denied({ message: 'No access.' }));
    const setup = mockSetup({
      ...cluster,
      answers: ['Stop Here'],
      caller: { given: { cluster }, test },
    });
    await assert.rejects(setup.run(), { code: 'core.cancelled' });
    assert.deepEqual(setup.shown, ['Stop Here,Change Settings,Add Anyway']);
  });
});

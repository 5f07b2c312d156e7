import assert from 'node:assert/strict';
import type { BackupFile, HostedBackup } from '../../../../src/core/model/model';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';
import { backup, type CliScenario, cluster, ID, paramsOfCall, run } from '../mocks';

const ready: HostedBackup = {
  id: '11111111-aaaa',
  name: 'prod-1.tar',
  state: 'ready',
  stateText: 'SUCCESS',
  created: '2026-11-20T12:00:00.000Z',
  finished: '2026-11-20T12:01:00.000Z',
  encrypted: true,
  where: 'manager1:/backups',
  fetch: true,
  facts: [['Note', 'It is worth a note.']],
};
const failed: HostedBackup = {
  id: '11111111-bbbb',
  name: 'prod-2.tar',
  state: 'failed',
  stateText: 'FAILED',
  error: 'no room',
  fetch: 'It failed.',
  facts: [],
};

function world(
  more: Partial<CliScenario> = {},
  hosted: HostedBackup[] = [ready, failed],
): CliScenario {
  const operations: NonNullable<CliScenario['operations']> = {
    listHosted: () => Promise.resolve({ backups: hosted, warnings: [] }),
    backup: () => Promise.resolve({ hosted: ready }),
    fetchHosted: () => Promise.resolve(backup({ encryption: { kind: 'passphrase' } })),
  };
  return { config: { clusters: [cluster({ system: 'keeping' })] }, operations, ...more };
}

describe('the hosted command', () => {
  it('lists the backups on the platform, with their failures', async () => {
    const { out, err, code } = await run(['list', 'prod', '--platform'], world());
    assert.equal(code, 0, err);
    assert.match(out, /^ID +NAME +STATE +CREATED +AGE +SIZE +ENCRYPTED +LOCATION$/m);
    assert.match(
      out,
      /^11111111-aaaa +prod-1\.tar +ready +2026-11-20 12:00:00Z +1 day ago +- +yes +manager1:\/backups$/m,
    );
    assert.match(out, /^11111111-bbbb +prod-2\.tar +FAILED +- +- +- +- +-$/m);
    assert.match(err, /prod-2\.tar failed: no room/);
  });

  it('prints everything with --json, and only the IDs with -q', async () => {
    const json = await run(['list', 'prod', '--platform', '--json'], world());
    assert.deepEqual(JSON.parse(json.out), {
      cluster: 'prod',
      hosted: [ready, failed],
      warnings: [],
    });
    const quiet = await run(['list', 'prod', '--platform', '-q'], world());
    assert.equal(quiet.out, '11111111-aaaa\n11111111-bbbb\n');
  });

  it('reports an empty list, and a cluster type without backups on the platform', async () => {
    assert.match((await run(['list', 'prod', '--platform'], world({}, []))).err, /No backups/);
    const consul = await run(['list', 'prod', '--platform'], {});
    assert.equal(consul.code, 2);
    assert.match(consul.err, /core\.unsupported/);
  });

  it('downloads a backup by ID, ID prefix or name, with a passphrase from a variable', async () => {
    for (const text of ['11111111-aaaa', '11111111-a', 'prod-1.tar']) {
      const argv = [
        'manage',
        'download',
        text,
        '--cluster',
        'prod',
        '--label',
        'kept-1',
        '--passphrase-env',
        'P',
      ];
      const outcome = await run(argv, world({ env: { P: 'theirs alone' } }));
      assert.equal(outcome.code, 0, outcome.err);
      const { id, label, decryption } = paramsOfCall(outcome, 'fetchHosted') as Record<
        string,
        unknown
      >;
      assert.deepEqual(
        { id, label, decryption },
        { id: ready.id, label: 'kept-1', decryption: { passphrase: 'theirs alone' } },
      );
      assert.match(outcome.out, /^Downloaded "prod-1\.tar" .*: 01M7.*encrypted: passphrase/);
      assert.ok(!`${outcome.out}${outcome.err}`.includes('theirs alone'));
    }
  });

  it('asks for a passphrase that is not configured, and fails without a terminal', async () => {
    const typed = await run(
      ['manage', 'download', ready.id, '--cluster', 'prod'],
      world({ typed: 'typed in' }),
    );
    assert.equal(typed.code, 0, typed.err);
    const { decryption } = paramsOfCall(typed, 'fetchHosted') as { decryption: unknown };
    assert.deepEqual(decryption, { passphrase: 'typed in' });
    const mute = await run(['manage', 'download', ready.id, '--cluster', 'prod'], world());
    assert.equal(mute.code, 3);
    assert.match(mute.err, /core\.needsPassphrase/);
    assert.equal(paramsOfCall(mute, 'fetchHosted'), undefined);
  });

  it('refuses an unknown or ambiguous ID and an invalid label before it downloads', async () => {
    for (const text of ['11111111', 'nothing', '1']) {
      const outcome = await run(['manage', 'download', text, '--cluster', 'prod'], world());
      assert.equal(outcome.code, 2);
      assert.match(outcome.err, /core\.unknownBackup/);
    }
    const label = await run(
      ['manage', 'download', ready.id, '--cluster', 'prod', '--label', 'a\nb'],
      world(),
    );
    assert.equal(label.code, 2);
    assert.deepEqual(label.calls, []);
  });

  it('is suggested for the download after "backup" makes a backup on the platform', async () => {
    const argv = ['backup', 'prod', '--mode', 'kept', '--label', 'abc'];
    const outcome = await run(argv, world());
    assert.equal(outcome.code, 0, outcome.err);
    const { mode, label } = paramsOfCall(outcome, 'backup') as Record<string, unknown>;
    assert.deepEqual({ mode, label }, { mode: 'kept', label: 'abc' });
    assert.match(
      outcome.out,
      /^Backed up "prod": 11111111-aaaa, ready, manager1:\/backups\nprod-1/,
    );
    assert.match(outcome.err, /Note: It is worth a note\./);
    assert.match(outcome.err, /cluster-backup manage download 11111111-aaaa/);
    assert.deepEqual(JSON.parse((await run([...argv, '--json'], world())).out), { hosted: ready });
    assert.equal((await run([...argv, '-q'], world())).out, '11111111-aaaa\n');
  });
});

describe('a backup that has to be downloaded from its platform', () => {
  const newer = { ...ready, encrypted: false };
  const older = { ...newer, id: '00000000-aaaa', name: 'old.tar', created: '2026-11-18T12:00:00Z' };
  const downloaded = backup({ source: { hostedId: older.id } });

  async function call(line: string, backups: BackupFile[] = []) {
    const scenario = world({ backups }, [newer, older, failed]);
    const operations = {
      ...scenario.operations,
      fetchHosted: () => {
        backups.push(downloaded);
        return Promise.resolve(downloaded);
      },
      planRestore: () => Promise.resolve(itemisedPlan([change('service/a')])),
    };
    const outcome = await run(line.split(' '), { ...scenario, operations });
    const fetched = paramsOfCall(outcome, 'fetchHosted') as { id: string } | undefined;
    return { ...outcome, fetched: fetched?.id };
  }

  it('is chosen for "manage download" by ID, name, cluster or time', async () => {
    for (const [words, id] of [
      [older.id, older.id],
      ['old.tar --cluster prod', older.id],
      ['prod', newer.id],
      ['prod --at 2026-11-19', older.id],
      ['--at 2026-11-19', older.id],
    ]) {
      const { code, out, err, fetched } = await call(`manage download ${words}`);
      assert.deepEqual([code, fetched], [0, id], err);
      assert.match(out, new RegExp(`^Downloaded .* to the backup folder: ${ID}`));
    }
    assert.equal((await call('manage download prod --quiet')).out, `${ID}\n`);
    const { out } = await call('manage download prod --json');
    assert.equal((JSON.parse(out) as { backup: BackupFile }).backup.path, downloaded.path);
  });

  it('is shown with --platform', async () => {
    const { out, err } = await call('show prod --platform --at 2026-11-19 --json');
    assert.deepEqual((JSON.parse(out) as { hosted: unknown }).hosted, older, err);
  });

  it('is downloaded once for "restore --platform", which then plans with the file', async () => {
    for (const words of ['prod --at 2026-11-19', 'old.tar']) {
      const backups: BackupFile[] = [];
      for (const fetched of [older.id, undefined]) {
        const outcome = await call(`restore ${words} --platform --dry-run --json`, backups);
        assert.deepEqual([outcome.code, outcome.fetched], [0, fetched], outcome.err);
        const { source } = JSON.parse(outcome.out) as { source: { backupId: string } };
        assert.equal(source.backupId, ID);
      }
    }
  });

  it('is found without --platform by its name, or if the cluster has no other backup', async () => {
    for (const words of ['prod --at 2026-11-19', 'old.tar', 'old.tar --to prod']) {
      const { code, fetched, err } = await call(`restore ${words} --dry-run`, []);
      assert.deepEqual([code, fetched], [0, older.id], err);
    }
  });

  it('is not downloaded for a restore that nobody can confirm', async () => {
    const { err, fetched } = await call('restore prod --platform');
    assert.match(err, /cli\.confirmationNeeded/);
    assert.equal(fetched, undefined);
  });
});

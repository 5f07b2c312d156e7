import assert from 'node:assert/strict';
import type { Operations } from '../../../src/runtime/operations';
import { coreErrors, toErrorInfo } from '../../../src/core/errors';
import type { Activity } from '../../../src/core/operations/activity';
import { copyErrors } from '../../../src/backupFolder/copies/errors';
import { backup, type CliScenario, cluster, ID, NOW, run } from './mocks';

const DISK = '/mnt/usb';
const BUCKET = 's3://box?region=eu-1';
const copies = [{ to: BUCKET }, { to: DISK }];

type Copy = Operations['copyBackups'];

/** Clusters with two copy locations. `toBucket` performs the copy to the bucket. */
function world(toBucket: Copy, names = ['prod'], changes: CliScenario = {}): CliScenario {
  const made = (name: string) => backup({ cluster: name, copies: [{ at: DISK, made: '' }] });
  return {
    config: { clusters: names.map((name) => cluster({ name, policy: { copies } })) },
    backups: names.map(made),
    operations: {
      backup: ({ cluster: { connected } }) => Promise.resolve({ backup: made(connected.name) }),
      copyBackups: (p, c) => {
        const [{ to } = { to: '' }] = p.targets;
        if (to === BUCKET) return toBucket(p, c);
        return Promise.resolve([{ to, copied: [ID], removed: [] }]);
      },
    },
    ...changes,
  };
}

const silent = toErrorInfo(copyErrors.unreachable({ message: 'It did not respond.' }));
const refused: Copy = () =>
  Promise.resolve([{ to: BUCKET, copied: [], removed: [], error: silent }]);

describe('copies of a new backup', () => {
  it('are made after the backup was reported, and each location is reported by itself', async () => {
    const { code, out, err } = await run(['backup', 'prod'], world(refused));
    assert.equal(code, 4);
    assert.match(out, /^Backed up "prod"/);
    assert.match(err, /"prod" was copied to \/mnt\/usb\./);
    assert.match(
      err,
      /not copied to s3:\/\/box.*It did not respond.*"cluster-backup manage copy prod"/,
    );
  });

  it('are left to the agent to retry if one works for the cluster', async () => {
    const activity = { cluster: 'prod', scheduled: true, started: NOW.toISOString() } as Activity;
    const of = async (by: string) =>
      run(['backup', 'prod'], world(refused, ['prod'], { activities: [{ ...activity, by }] }));
    assert.match((await of('here:1 (agent)')).err, /The agent will try again\. To try again now, /);
    assert.doesNotMatch((await of('here:1 (command line)')).err, /agent/);
  });

  it('are reported when cancelled, and the backup and the finished copies are kept', async () => {
    const stop = new AbortController();
    const hangs: Copy = (_, { signal }) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(coreErrors.cancelled({ message: '' })));
        setImmediate(() => stop.abort());
      });
    const { signal } = stop;
    const { code, out, err } = await run(
      ['backup', 'prod', '--json'],
      world(hangs, ['prod'], { signal }),
    );
    assert.equal(code, 130);
    assert.ok('backup' in (JSON.parse(out) as object));
    const told = JSON.parse(err) as { code: string; message: string; next: string };
    assert.equal(told.code, 'core.cancelled');
    assert.match(told.message, new RegExp(`^Cancelled.* ${ID} .*"prod" is kept`));
    assert.match(told.message, /backup folder.* was copied to \/mnt\/usb\b.* not to s3:\/\/box/);
    assert.match(told.next, /"cluster-backup manage copy prod"/);
  });

  it('start after all backups, and an unresponsive location is tried only once', async () => {
    const { code, out, calls, err } = await run(
      ['backup', '--all', '--json'],
      world(refused, ['prod', 'test']),
    );
    assert.equal(code, 4, err);
    const { results } = JSON.parse(out) as { results: { cluster: string; backup?: object }[] };
    assert.deepEqual(
      results.map((result) => [result.cluster, 'backup' in result]),
      [
        ['prod', true],
        ['test', true],
      ],
    );
    const names = calls
      .map(({ name }) => name)
      .filter((name) => /^(backup|copyBackups)$/.test(name));
    assert.deepEqual(names, ['backup', 'backup', 'copyBackups', 'copyBackups', 'copyBackups']);
    assert.equal(err.match(/was not copied to s3:\/\/box/g)?.length, 2);
  });
});
